import { expect, test } from 'vitest';
import { resp } from '../../fixtures/messages.js';
import { redisProtocol } from './protocol.js';

test.each([
  ['set a 1 EX 9', ['a'], true],
  ['mset a 1 b 2', ['a', 'b'], true],
  ['smove a b member', ['a', 'b'], true],
  ['eval script 2 a b argument', ['a', 'b'], true],
  ['zunionstore a 2 b c WEIGHTS 1 2', ['a', 'b', 'c'], true],
  ['zinter 2 a b WITHSCORES', ['a', 'b'], false],
  ['sunion a b', ['a', 'b'], false],
  ['xread COUNT 1 STREAMS a b 0 0', ['a', 'b'], false],
  ['hkeys a', ['a'], false],
])('the Redis command %s uses its keys', (line, keys, isWrite) => {
  expect(redisProtocol('redis').sent(resp(line))).toMatchObject([{ keys, isWrite }]);
});

test('a pipeline can be divided before each command outside MULTI', () => {
  const commands = ['del a', 'multi', 'incr a', 'exec', 'incr b'].map(resp);
  const offsets = redisProtocol('redis')
    .sent(Buffer.concat(commands))
    .map(({ pipelined }) => pipelined?.offset);
  expect(offsets).toEqual([undefined, commands[0].length, undefined, undefined, Buffer.concat(commands.slice(0, 4)).length]);
});
