import { describe, expect, test } from 'vitest';
import { defineFault, defineScenario, type Fault, type Platform, type Scenario, type TraceEvent } from '../runner/entries/index.js';
import { checkEachFault, checkFaults, type FaultCheck, faultFigures, faultTable, isInert, whyInert } from './fault-check.js';

const SEEDS = 100;
const BEATS = 20;
const BEAT_MICROS = 50_000;
const CHAOS_MICROS = BEATS * BEAT_MICROS;

/** A server emits an event for each message, and never reads its clocks or its disk. A client sends messages at a constant rate. */
const listener: Scenario = defineScenario({
  id: 'listener',
  summary: 'one server hears the beats of one client',
  offers: ['network', 'clock'],
  invariants: [],
  parts: null,
  chaosMicros: [CHAOS_MICROS],
  convergenceMicros: CHAOS_MICROS,
  draw: () => ({ nodes: 1, clients: 1, operations: [] }),
  budget: () => ({
    nodes: ['n1'],
    clients: ['c1'],
    downMax: 0,
    lyingDisksMax: 0,
    clockSkewMicrosMax: 1_000_000,
    clockDriftPpmMax: 0,
    chaosMicros: CHAOS_MICROS,
  }),
  serve({ transport, tracer, lifecycle }: Platform) {
    transport.listen((from, [beat]) => tracer.emit({ type: 'listener.heard', from, beat } as TraceEvent['body']));
    return new Promise((resolve) => {
      lifecycle.onStop(() => Promise.resolve(resolve()));
    });
  },
  async client({ transport, clock }: Platform) {
    for (let beat = 0; beat < BEATS; beat++) {
      transport.send('n1', Uint8Array.of(beat));
      await clock.sleep(BEAT_MICROS);
    }
  },
});

const always = { draw: () => ({ startMicros: 0, durationMicros: CHAOS_MICROS }), shrink: () => [], check: () => undefined };
const common = { summary: 'planted', core: true, ...always } as const;

const deafness: Fault = defineFault({
  ...common,
  id: 'network/deafness',
  needs: ['network'],
  seam: 'packet',
  judge: () => ({ kind: 'drop' }),
});
/** Drops messages that no node sends. */
const inert: Fault = defineFault({
  ...common,
  id: 'network/inert',
  needs: ['network'],
  seam: 'packet',
  judge: ({ topic }) => (topic === 'never sent' ? { kind: 'drop' } : undefined),
});
/** Changes a clock that no program reads. */
const ineffective: Fault = defineFault({
  ...common,
  id: 'clock/ineffective',
  needs: ['clock'],
  strike: (world) => void world.clock.jump('n1', 1_000),
});
const needy: Fault = defineFault({ ...common, id: 'disk/needy', needs: ['network', 'disk'], strike: () => undefined });
const ruinous: Fault = defineFault({
  ...common,
  id: 'network/ruinous',
  needs: ['network'],
  beyondBudget: true,
  seam: 'packet',
  judge: () => ({ kind: 'drop' }),
});

const PLANTED = [deafness, inert, ineffective, needy, ruinous];
const ids = (checks: readonly FaultCheck[]): string[] => checks.map(({ id }) => id);

describe('a check of planted faults', async () => {
  const seen: number[] = [];
  // One after the other, because a fault that drops everything would hide the others.
  const checks: FaultCheck[] = [];
  for (const fault of PLANTED) checks.push(...(await checkFaults([fault], listener, SEEDS, (seed) => seen.push(seed))));
  const checkOf = (id: string): FaultCheck => {
    const check = checks.find((one) => one.id === id);
    if (check === undefined) throw new Error(`${id} was not checked; ${ids(checks).join(', ')} were`);
    return check;
  };

  test('calls onSeed once for each seed', () => {
    expect(seen).toEqual(PLANTED.flatMap(() => Array.from({ length: SEEDS }, (_, seed) => seed)));
  });

  test('finds the effect of a fault in every repeated run', () => {
    const check = checkOf('network/deafness');
    expect(isInert(check)).toBe(false);
    expect(check.seedsDrawn).toBeGreaterThan(0);
    expect(check.seedsFired).toBe(check.seedsDrawn);
    expect(check.firings).toBeGreaterThanOrEqual(check.seedsFired);
    expect(check.hadEffect).toBe(check.disabled);
    expect(check.disabled).toBeGreaterThan(0);
  });

  test('finds a fault that is drawn and never fires', () => {
    const check = checkOf('network/inert');
    expect(check).toMatchObject({ seedsFired: 0, firings: 0, disabled: 0, hadEffect: 0, outOfReach: undefined });
    expect(check.seedsDrawn).toBeGreaterThan(0);
    expect(isInert(check)).toBe(true);
    expect(whyInert(check)).toBe(`never fired: network/inert was drawn in ${check.seedsDrawn} seeds and fired in none`);
  });

  test('finds a fault that fires and changes nothing', () => {
    const check = checkOf('clock/ineffective');
    expect(check.seedsFired).toBeGreaterThan(0);
    expect(check).toMatchObject({ disabled: check.seedsFired, hadEffect: 0 });
    expect(isInert(check)).toBe(true);
    expect(whyInert(check)).toBe(
      `without effect: clock/ineffective fired in ${check.seedsFired} seeds, and ${check.disabled} runs did not change without it`,
    );
  });

  test('ignores faults that seeds cannot draw', () => {
    expect(checkOf('disk/needy')).toMatchObject({ outOfReach: 'needs disk', seedsDrawn: 0 });
    expect(checkOf('network/ruinous')).toMatchObject({ outOfReach: 'beyond the budget', seedsDrawn: 0 });
    expect(ids(checks.filter(isInert))).toEqual(['network/inert', 'clock/ineffective']);
  });

  test('lists the inert faults above the table, and all figures in it', () => {
    const table = faultTable(checks, SEEDS);
    expect(table).toContain('\nNever fired or without effect: network/inert, clock/ineffective.\n');
    expect(table).toContain('| disk/needy | core | needs disk | | | | |');
    const { seedsDrawn, seedsFired, firings, disabled, hadEffect } = checkOf('network/deafness');
    expect(table).toContain(
      `| network/deafness | core | listener | ${seedsDrawn} | ${seedsFired} | ${firings} | ${hadEffect} of ${disabled} |`,
    );
    expect(faultTable([checkOf('network/deafness')], SEEDS)).toContain('\nEvery fault that seeds can draw fires and has an effect.\n');
  });

  test('writes the figures of all faults, sorted by id', () => {
    const { seedsFired, hadEffect } = checkOf('network/deafness');
    const figures = faultFigures(checks, SEEDS);
    expect(figures).toContain(`  'network/deafness': { fired: ${seedsFired}, hadEffect: ${hadEffect} },`);
    expect([...figures.matchAll(/^ {2}'([^']+)'/gm)].map(([, id]) => id)).toEqual(ids(checks).sort());
  });
});

test('each fault is checked in the first scenario that can draw it, and is listed if none can', { tags: 'slow' }, async () => {
  const disks: Scenario = defineScenario({ ...listener, id: 'disks', offers: ['network', 'disk'] });
  const checks = await checkEachFault(PLANTED, [listener, disks], SEEDS);
  expect(checks.map(({ id, scenario, outOfReach }) => [id, scenario, outOfReach])).toEqual([
    ['network/deafness', 'listener', undefined],
    ['network/inert', 'listener', undefined],
    ['clock/ineffective', 'listener', undefined],
    ['disk/needy', 'disks', undefined],
    ['network/ruinous', 'listener', 'beyond the budget'],
  ]);
  expect(checks.find(({ id }) => id === 'disk/needy')?.seedsDrawn).toBeGreaterThan(0);
});

describe('a fault is inert', () => {
  const shown: FaultCheck = {
    id: 'network/loss',
    core: true,
    scenario: listener.id,
    outOfReach: undefined,
    seedsDrawn: 9,
    seedsFired: 5,
    firings: 40,
    disabled: 5,
    hadEffect: 1,
  };

  test.each<readonly [string, Partial<FaultCheck>, boolean]>([
    ['when it fired in no seed', { seedsFired: 0, firings: 0, disabled: 0, hadEffect: 0 }, true],
    ['when no seed drew it though seeds can', { seedsDrawn: 0, seedsFired: 0, firings: 0, disabled: 0, hadEffect: 0 }, true],
    ['when it never had an effect', { hadEffect: 0 }, true],
    ['not when it had an effect once', {}, false],
    ['not when seeds cannot draw it', { outOfReach: 'needs disk', seedsDrawn: 0, seedsFired: 0, hadEffect: 0 }, false],
  ])('%s: %j', (_, change, expected) => {
    expect(isInert({ ...shown, ...change })).toBe(expected);
  });
});
