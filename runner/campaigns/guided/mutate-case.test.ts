import { expect, test } from 'vitest';
import type { Case } from '../../../src/core/run.js';
import { randomOf } from '../../../src/sim/random.js';
import { checkCase } from '../../cases/case-check.js';
import { find } from '../../cases/catalogue.js';
import { draw } from '../../cases/draw.js';
import { catalogue } from '../../../scenarios/kelpie-catalogue.js';
import { mutateCase } from './mutate-case.js';

const { faults } = catalogue;

function descendants(id: string, profile: Case['profile']): readonly Case[] {
  const scenario = find('scenario', catalogue.scenarios, id);
  let run = draw(0, scenario, { faults, profile });
  return Array.from({ length: 40 }, (_, seed) => {
    run = mutateCase(run, randomOf(seed), { scenario, faults, donor: draw(seed, scenario, { faults, profile }) }) ?? run;
    return run;
  });
}

test.each(['kelpie-cluster', 'checkpoint-restore'])('cases of %s stay valid while their faults, operations and schedule change', (id) => {
  const cases = descendants(id, 'swarm');
  for (const run of cases) checkCase(run, catalogue);
  const kinds = (field: keyof Case) => new Set(cases.map((run) => JSON.stringify(run[field]))).size;
  expect(Math.min(kinds('faults'), kinds('workload'), kinds('strategy'))).toBeGreaterThan(1);
  expect(kinds('seed')).toBe(1);
});

test('a storm without faults gets none', () => {
  expect(descendants('ledger', 'none').flatMap((run) => run.faults)).toEqual([]);
});
