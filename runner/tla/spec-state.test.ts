import { expect, test } from 'vitest';
import { find } from '../cases/catalogue.js';
import { catalogue } from '../../scenarios/kelpie-catalogue.js';
import { draw } from '../cases/draw.js';
import { simulateCase } from '../runs/simulate-case.js';
import { specStateOf } from './spec-state.js';

async function recorded(bug?: string, id = 'kv-state-atomicity') {
  const scenario = find('scenario', catalogue.scenarios, id);
  const run = draw(1, scenario, { faults: catalogue.faults, profile: 'none', ...(bug === undefined ? {} : { bug }) });
  const simulated = await simulateCase(run, catalogue, { record: true });
  if (typeof simulated === 'string') throw new Error(simulated);
  return simulated;
}

test('a violated invariant of a spec comes with the state of its latest instance', async () => {
  const { run, trace } = await recorded('kv-write-through');
  const [violation] = run.violations;
  expect(violation?.spec).toMatch(/^KelpieActorState!/);
  const { specState } = await specStateOf({ run, trace }, catalogue);
  expect(specState).toMatchObject({
    module: 'KelpieActorState',
    instance: expect.stringMatching(/^ledger:\S+ with token \d+ on n\d$/) as string,
  });
  expect(specState?.states).toBeGreaterThan(0);
  // The violation happens during a commit.
  expect(specState?.variables.find(({ name }) => name === 'phase')).toEqual({ name: 'phase', values: ['"Committing"'], count: 1 });
  expect(await specStateOf({ run, trace: [] }, catalogue)).toEqual({});
  expect(await specStateOf({ run: { ...run, violations: [] }, trace }, catalogue)).toEqual({});
});

test('the state belongs to the actor that broke, whichever actor took the last step', { tags: 'slow' }, async () => {
  const { run, trace } = await recorded(undefined, 'placement');
  const audits = trace.filter(({ body }) => body.type === 'audit.actor');
  expect(audits.length).toBeGreaterThan(1);
  for (const { index, body } of audits) {
    const violations = [{ spec: 'KelpieActorState!NoPartialState', event: index, nodes: [] } as never];
    const { specState } = await specStateOf({ run: { ...run, violations }, trace }, catalogue);
    expect(specState?.instance).toContain((body as unknown as { actor: string }).actor);
  }
});
