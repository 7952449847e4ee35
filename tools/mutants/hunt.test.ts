import { expect, test } from 'vitest';
import { hunt } from './hunt.js';

const SEEDS = 40;
const mutant = (counter) => ({ key: `m${counter}`, differs: [counter], reached: [counter] });
/** Counter 0 counts in no seed, and counters 1 and 2 in all, and counter 3 in the last. Seeds cost more as they grow. */
const storm = Array.from({ length: SEEDS }, (_, seed) => ({
  seed,
  scenario: seed === 39 ? 'special' : 'any',
  failed: [],
  reason: '',
  traceHash: 'same',
  events: 1_000 * seed,
  hits: Uint8Array.of(0, 1, 1, Number(seed === 39)),
}));
const FAILS = { failed: ['durability'], traceHash: 'other' };

async function outcomes(mutants, changeOf, branches = []) {
  const run = async (order) => ({ ...storm[order.seed], ...changeOf(order) });
  const found = await hunt({ mutants, storm, branches, depth: 4, run, progress() {} });
  return found.map(({ killedBy, runs, changedTraces }) => ({ seed: killedBy?.seed, runs, changedTraces }));
}

test('a mutant that no seed reaches gets no run, and one that fails gets no further run', async () => {
  expect(await outcomes([mutant(0), mutant(1)], ({ mutants }) => mutants.includes(1) && FAILS)).toEqual([
    { seed: undefined, runs: 0, changedTraces: 0 },
    { seed: 0, runs: 1, changedTraces: 1 },
  ]);
});

test('a failure of a shared run counts only for the mutant that causes it alone', async () => {
  const found = await outcomes([mutant(1), mutant(2), mutant(2)], ({ mutants, seed }) => mutants.includes(1) && seed === 30 && FAILS);
  expect(found.map(({ seed }) => seed)).toEqual([undefined, 30, undefined]);
});

test('an expensive seed is tried early if it reaches a rare branch of the file', async () => {
  const changeOf = ({ mutants, seed }) => mutants.length > 0 && (seed === 39 ? FAILS : { traceHash: 'other' });
  const [{ seed, runs }] = await outcomes(
    [mutant(1)],
    changeOf,
    [1, 3, 3, 3, 3].map((counter) => ({ counter })),
  );
  expect([seed, runs <= 3]).toEqual([39, true]);
});

test('another trace kills nothing', async () => {
  expect(await outcomes([mutant(1)], () => ({ traceHash: 'other' }))).toEqual([{ seed: undefined, runs: 9, changedTraces: 9 }]);
});

test('a failure that an earlier mutant has left in the thread kills nothing', async () => {
  const [{ seed }] = await outcomes([mutant(1)], ({ isFresh }) => isFresh !== true && FAILS);
  expect(seed).toBeUndefined();
});

test('a drill gets the credit only for a mutant that no other seed kills', async () => {
  const fails = ({ mutants, seed }) => mutants.includes(0) || (mutants.includes(1) && seed === 39);
  const run = async (order) => ({ ...storm[order.seed], ...(fails(order) && FAILS) });
  const mutants = [mutant(1), mutant(2), mutant(2)];
  const found = await hunt({ mutants, storm, drills: ['special'], branches: [], depth: 4, run, progress() {} });
  expect(found.map(({ killedBy, needsDrill }) => [killedBy?.seed, needsDrill])).toEqual([
    [0, false],
    [39, true],
    [undefined, false],
  ]);
});

test('a survivor gets a seed of every drill that reaches it, however costly that is', async () => {
  const drills = storm.map((result) => ({ ...result, scenario: `drill ${result.seed}` }));
  const run = async ({ seed, mutants }) => ({ ...drills[seed], ...(mutants.length > 0 && (seed === 39 ? FAILS : { traceHash: 'other' })) });
  const given = { mutants: [mutant(1)], storm: drills, drills: drills.map(({ scenario }) => scenario), branches: [] };
  const [{ killedBy, needsDrill }] = await hunt({ ...given, depth: 1, run, progress() {} });
  expect([killedBy.seed, needsDrill]).toEqual([39, true]);
});
