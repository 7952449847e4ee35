import { expect, test } from 'vitest';
import { ReferenceModel } from './reference-model.js';

const stamp = { result: { id: 'a', incarnation: 'i', version: 1 } };
const send = { action: 'send', text: 'hi', key: 'm' };

function repeatedSend({ isOverHttp, isDeleted }) {
  const model = new ReferenceModel(isOverHttp);
  const ask = (request, answer) => {
    model.begin({ target: 'a', ...request });
    return model.end('a', answer);
  };
  expect(ask({ action: 'create', profile: 'fewer-tools', key: 'c' }, stamp)).toBeUndefined();
  expect(ask(send, { result: { incarnation: 'i', message: 1 } })).toBeUndefined();
  if (isDeleted) expect(ask({ action: 'delete', key: 'd' }, stamp)).toBeUndefined();
  return ask(send, { refused: 'not-found' });
}

test('over HTTP, a repeated message is not found once its agent is deleted', () => {
  expect(repeatedSend({ isOverHttp: true, isDeleted: true })).toBeUndefined();
});

test.each([
  { isOverHttp: true, isDeleted: false },
  { isOverHttp: false, isDeleted: true },
])('otherwise it must get its first answer: %o', (how) => {
  expect(repeatedSend(how).seen).toContain('not-found');
});
