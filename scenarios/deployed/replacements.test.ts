import { expect, test } from 'vitest';
import { underNodeNames } from './replacements.js';

/** Lines are `HOST TYPE [NAME]`. */
function judged(...lines) {
  const seen = [];
  const observe = underNodeNames(({ node, incarnation, body }) => seen.push(`${node}.${incarnation} ${body.type}`));
  const boots = {};
  for (const [index, line] of lines.entries()) {
    const [node, type, name] = line.split(' ');
    if (type === 'boot') boots[node] = (boots[node] ?? 0) + 1;
    observe({ index, at: index, node, incarnation: boots[node], cause: -1, body: { type, name } });
  }
  return seen.filter((line) => line.startsWith('n1.'));
}

const WAITING = ['n1 boot', 'n4 boot', 'n4 probe.replaces n1', 'n4 node.settings', 'n4 node.register-fail'];
const REPLACED = ['n1.1 boot', 'n1.1 probe.replaced', 'n1.2 disk', 'n1.2 boot', 'n1.2 node.settings', 'n1.2 node.register'];

test('a replacement becomes the next process of its node when it registers, and stays that node when it restarts', () => {
  expect(judged(...WAITING)).toEqual(['n1.1 boot']);
  expect(judged(...WAITING, 'n1 exit', 'n4 node.register', 'n4 exit', 'n4 boot')).toEqual([
    ...REPLACED.with(1, 'n1.1 exit'),
    'n1.2 exit',
    'n1.3 boot',
  ]);
});

test('what a predecessor does after that is still judged, up to its real end', () => {
  expect(judged(...WAITING, 'n4 node.register', 'n1 commit.done', 'n1 exit')).toEqual([...REPLACED, 'n1.1 commit.done', 'n1.1 exit']);
});

test('checks hear of a replacement while it waits, since it already responds in the name of its node', () => {
  const seen = [];
  const observe = underNodeNames(({ body }) => seen.push(body));
  const event = { index: 0, at: 0, node: 'n4', incarnation: 1, cause: -1 };
  observe({ ...event, body: { type: 'boot' } });
  observe({ ...event, body: { type: 'probe.replaces', name: 'n1' } });
  expect(seen).toContainEqual({ type: 'probe.replaces', name: 'n1' });
});
