/** Specs that users name by their files: in tests, and as trace modules for both engines. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { check, draw, simulate, simulation, type SpecMapping, type SpecOptions, type TraceEvent } from '../entries/index.js';
import { tlc } from '../fixtures/installed-tlc.js';
import { specOf } from './model-checkers/model-file.js';
import { mappingOf } from './spec-mapping.js';
import { checkTrace } from './traces/check-trace.js';
import { InstanceRecorder } from './traces/instance-recorder.js';
import { embeddedChecker } from './model-checkers/embedded.js';
import { checkSeeds } from '../testing/check-seeds.js';

const folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-spec-mapping-'));
afterAll(() => rmSync(folder, { recursive: true }));

function moduleOf(name: string, body: string, config = ''): string {
  writeFileSync(join(folder, `${name}.tla`), `---- MODULE ${name} ----\n${body}\n====\n`);
  writeFileSync(join(folder, `${name}.cfg`), config);
  return join(folder, `${name}.tla`);
}

/** A line is `instance action argument...`. */
const mapping: SpecMapping = {
  eventTypes: ['log'],
  start: (instances) => ({
    observe({ text = '' }) {
      const [instance = '', action = '', ...args] = text.split(' ');
      instances.see(instance, { key: [action, ...args].join(' '), steps: [{ action, args }] });
    },
  }),
};

const LAMP = moduleOf(
  'Lamp',
  "VARIABLE lit\nInit == lit = FALSE\nOn == ~lit /\\ lit' = TRUE\nOff == lit /\\ lit' = FALSE\nNext == On \\/ Off",
  'INIT Init\nNEXT Next',
);

describe('the option specs', () => {
  const specs = [{ module: LAMP, mapping }];
  const printing = (lines: readonly string[], options: { readonly specs?: readonly SpecOptions[] } = { specs }) =>
    simulation('lamp', options, (sim) => sim.host('lamp', () => lines.forEach((line) => console.log(line))).finished);

  test('accepts the steps of the spec', () => expect(check(printing(['a On', 'a Off']), { seeds: 2 })).resolves.toBeUndefined());

  test.each([
    [['a On', 'a On'], /The spec Lamp allows every step/],
    [[], /the mapping observed nothing/],
    [['a Dim'], /an error at the event log 'a Dim'/],
  ])('fails a test that prints %j', (lines, message) => expect(check(printing(lines), { seeds: 1 })).rejects.toThrow(message));

  test('fails a test whose logged step names an unknown spec, unless the spec allows empty runs', async () => {
    const logging = (spec: string, allowEmptyRuns = false) => {
      const lines = [{ action: 'On' }, { action: 'Off', spec }].map((step) => JSON.stringify(step));
      return check(printing(lines, { specs: [{ module: LAMP, allowEmptyRuns }] }), { seeds: 1 });
    };
    await expect(logging('Lmap')).rejects.toThrow('a step names the spec "Lmap"; correct the name');
    await logging('Lamp');
    await logging('Lmap', true);
  });

  test('of a test has paths relative to its file', async () => {
    const own = [{ module: relative(import.meta.dirname, LAMP), mapping }];
    await expect(check(printing(['a Off'], {}), { seeds: 1, specs: own })).rejects.toThrow(/The spec Lamp allows every step/);
    await expect(check(printing(['a On']), { seeds: 1, specs: own })).rejects.toThrow('has the spec Lamp twice');
  });

  const sharedModules = { label: 'lamp', hasUsedRandomness: () => false, kept: () => [] };

  test('blames no kept state for a step that is always forbidden', async () => {
    const failure = await checkSeeds(printing(['a Off']), { seeds: 1 }, {}, { sharedModules });
    expect(failure?.run.violations[0]?.seen).toMatch(/^the spec forbids Off, because .* is false/);
    expect(failure?.keptState).toBeUndefined();
  });

  test('fails a test in which only the run before the seeds has a forbidden step', async () => {
    let first: number | undefined;
    const early = simulation('lamp', { specs }, (sim) => {
      const own = Math.random();
      first ??= own;
      return sim.host('lamp', () => console.log(own === first ? 'a Off' : 'a On')).finished;
    });
    expect(await checkSeeds(early, { seeds: 2 }, {}, { sharedModules })).toMatchObject({
      isFirst: true,
      run: { verdict: 'spec-divergence' },
    });
  });

  test('is checked by simulate', async () => {
    const scenario = printing(['a Off']);
    expect((await simulate(draw(1, scenario), { scenario })).run.verdict).toBe('spec-divergence');
  });

  test.each([
    [{ module: LAMP, mapping }, 'specs must be an array'],
    [[{ module: 'Lamp', mapping }], 'module must be the path of a TLA+ module'],
    [[{ module: LAMP, mapping: {} }], 'needs a function start'],
    [[{ module: LAMP, maping: mapping }], 'maping'],
  ])('is refused: %#', (wrong, message) => expect(() => printing([], { specs: wrong as never })).toThrow(message));
});

describe('a spec without a state graph, in a test', { tags: 'slow' }, () => {
  const module = moduleOf(
    'Tally',
    "EXTENDS Naturals\nVARIABLE n\nInit == n = 0\nAdd == n' = n + 1\nNext == Add\nSmall == n < 3",
    'INIT Init\nNEXT Next\nCONSTRAINT Small',
  );
  const counting = (mistakes) =>
    simulation('tally', { specs: [{ module }] }, (sim) => {
      const emit = ({ tracer }) =>
        [1, 2, 3, 4].forEach((n) =>
          tracer.emit({ type: 'step', action: 'Add', state: { n: n === 4 && Math.random() < mistakes ? 9 : n } }),
        );
      return sim.host('app', emit).finished;
    });

  test('passes beyond its constraint', { tags: 'full' }, () => expect(check(counting(0), { seeds: 20 })).resolves.toBeUndefined());

  test('fails at a later seed that logs a wrong value', () =>
    expect(check(counting(0.1), { seeds: 50 })).rejects.toThrow(/it has n = 9, and the spec\s+n = 4/));
});

moduleOf('Counting', 'EXTENDS FiniteSets\nCONSTANTS Keys, None\nVARIABLE held\nFew == Cardinality(held) # 3');
/** It has no arithmetic, extends a module of its own, and uses names that trace modules have too. */
const ODD = moduleOf(
  'Odd',
  `EXTENDS Counting
(* Its
VARIABLES are below. *)
  VARIABLE at
Trace == at = None
Matched == held = {}
Begin == Trace /\\ Matched
Trace1(k) == held' = held \\cup {k} /\\ at' = k
Upcoming == \\E k \\in Keys : Trace1(k)`,
  'INIT Begin\nNEXT Upcoming\nCONSTANTS Keys = {k1, k2} None = None\nINVARIANT Few',
);
/** No event shows which way was taken, and only one of them is safe. `Fall` never is. */
const WAYS = moduleOf(
  'Ways',
  `VARIABLE place
Init == place = "home"
Cliff == place = "home" /\\ place' = "cliff"
Road == place = "home" /\\ place' = "road"
Arrive == place \\in {"cliff", "road"} /\\ place' = "town"
Fall == place = "cliff" /\\ place' = "town"
Next == Cliff \\/ Road \\/ Arrive \\/ Fall
Safe == place # "cliff"`,
  'INIT Init\nNEXT Next\nINVARIANT Safe',
);

describe.each(tlc === undefined ? (['embedded'] as const) : (['embedded', 'tlc'] as const))('trace modules in %s', (engine) => {
  async function rowsOf(module: string, lines: readonly string[], hidden: readonly string[] = []) {
    const complete = mappingOf('the test', { module, mapping: { ...mapping, hidden } });
    const recorder = new InstanceRecorder(complete);
    lines.forEach((text, index) => recorder.observe({ index, body: { type: 'log' }, text } as TraceEvent));
    const { rows, disagreements } = await checkTrace(
      [{ spec: specOf(complete.model), mapping: complete, instances: recorder.instances() }],
      engine,
    );
    expect(disagreements).toEqual([]);
    return rows;
  }

  test('parse whatever the spec extends and defines', { tags: 'slow' }, async () => {
    expect(await rowsOf(ODD, ['a Trace1 k1', 'a Trace1 k2'])).toMatchObject([{ verdict: 'matched' }]);
  });

  test('violate an invariant only if every execution of an instance does', { tags: 'slow' }, async () => {
    expect(await rowsOf(WAYS, ['a Arrive', 'b Fall'], ['Cliff', 'Road'])).toMatchObject([
      { verdict: 'violated', violation: { invariant: 'Safe', instance: 'b', observation: 'Fall', event: 1 } },
    ]);
  });
});

test('a state graph tells the strings of a configuration from its model values, which fit any type', async () => {
  const module = moduleOf(
    'Tags',
    "CONSTANTS Tags, None\nVARIABLE tag\nInit == tag = None\nSet(t) == t \\in STRING /\\ None # 1 /\\ tag' = t\nNext == \\E t \\in Tags \\cup {None} : Set(t)",
    'INIT Init\nNEXT Next\nCONSTANTS Tags = {"a"} None = None',
  );
  const graph = await embeddedChecker.graph(mappingOf('the test', { module }).model);
  expect(graph.enabled(0).map((action) => graph.actions[action]?.label)).toEqual(['Set("a")']);
});
