// @module-tag slow
import { expect, test } from 'vitest';
import { faults } from '../../faults/index.js';
import { DISTURBANCES } from '../../invariants/shared/causes.js';
import { Truth } from '../../invariants/shared/truth.js';
import { draw } from '../../runner/cases/draw.js';
import { SECOND } from '../../src/core/time.js';
import { simulate } from '../../src/sim/simulate.js';
import { ordinaryDays } from './ordinary-days.js';

test('nodes stop without ending the tight bounds, and the final reads wait for the quiet time', async () => {
  const events = [];
  const drawn = { ...draw(0, ordinaryDays, { faults }), quietMicros: 30 * SECOND };
  const { run } = await simulate(drawn, { scenario: ordinaryDays, faults, listeners: [(event) => events.push(event)] });
  const startOf = (phase) => events.find(({ body }) => body.phase === phase).at;
  expect(run.verdict).toBe('pass');
  expect(events.filter(({ body }) => body.type === 'node.leave').length).toBeGreaterThan(1);
  const truth = new Truth();
  for (const event of events) truth.observe(event);
  expect(DISTURBANCES.filter((cause) => truth.had([cause]))).toEqual([]);
  expect(startOf('verify') - startOf('heal')).toBeGreaterThanOrEqual(30 * SECOND);
});
