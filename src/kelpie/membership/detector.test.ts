import { expect, test } from 'vitest';
import { Detector } from './detector.js';
import { EMPTY_VIEW, type Member } from './view.js';

test('a node that joins again blames no member for the heartbeats of its earlier incarnation', () => {
  const member = { node: 'n2', life: 1, state: 'active' } as Member;
  const detector = new Detector();
  detector.watch({ ...EMPTY_VIEW, members: [member] }, 'n1');
  detector.acknowledge('n2', 1, detector.next());
  for (let round = 0; round < 3; round++) detector.next();
  expect(detector.missed(member)).toBe(2);
  detector.restart();
  detector.next();
  expect([detector.missed(member), detector.reaches(member, 3)]).toEqual([0, false]);
});
