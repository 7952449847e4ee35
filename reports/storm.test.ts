import { expect, test } from 'vitest';
import { github } from './github.js';
import { junit } from './junit.js';
import { stormJson } from './storm-json.js';
import type { StormReport } from './storm-report.js';
import { stormTerminal } from './storm-terminal.js';

const clean: StormReport = {
  scenarios: [{ id: 'bank', seeds: 1_000, failed: 0 }],
  profile: 'swarm',
  bug: null,
  from: 0,
  shard: { index: 1, of: 1 },
  seeds: 1_000,
  notRun: 0,
  stopped: null,
  passed: 1_000,
  failed: 0,
  failures: [],
  faults: [{ id: 'network/loss', seedsDrawn: 20, seedsFired: 19 }],
  inert: [],
  withoutEffect: null,
  determinismChecks: { checked: 20, differed: 1 },
  sometimes: { 'lease expired': 3 },
  neverReached: [],
  coverage: { decides: true, rule: 'the rule' },
  spec: {
    KelpieWAL: { statesVisited: 3_000, statesReachable: 3_736, transitionsVisited: 9, transitionsReachable: 20_723, statesCertain: 2 },
  },
  newBehaviourEstimate: {
    probability: 0.014,
    singletons: 1_010,
    behaviours: 20_050,
    runs: 1_000,
    kinds: {
      goals: { probability: 0.001, singletons: 1, behaviours: 50 },
      specStates: { probability: 0.013, singletons: 1_009, behaviours: 20_000 },
    },
  },
  wallMs: 12_345,
  seedsPerSecond: 81,
};
const bad: StormReport = {
  ...clean,
  scenarios: [{ id: 'bank', seeds: 1_000, failed: 2 }],
  passed: 998,
  failed: 2,
  failures: [
    {
      scenario: 'bank',
      signature: 'conservation: 5% <lost>, "all"',
      verdict: 'violation',
      count: 2,
      seeds: [3, 9],
      smallest: { seed: 9, events: 12, traceHash: '0123456789abcdef' },
      reproduce: 'npx kelpie-dst run --seed 9',
    },
  ],
  stopped: 'budget',
  notRun: 7,
  inert: ['disk/rot'],
  withoutEffect: ['disk/full'],
  neverReached: ['pigs flew'],
};

test('the terminal shows a few lines for each failure, with the command, and the missing coverage', () => {
  const text = stormTerminal({ colour: false }).report(bad);
  expect(text).toContain(
    '1. conservation: 5% <lost>, "all"\n   bank, 2 seeds: 3, 9; smallest: 9 with 12 events\n   npx kelpie-dst run --seed 9\n\n998 of 1 000 runs passed, 2 failed\n',
  );
  for (const line of [
    /stopped +by its budget of wall time; 7 runs not done/,
    /never fired +disk\/rot/,
    /without effect +disk\/full/,
    /never reached +pigs flew/,
    /rule +the rule/,
  ])
    expect(text).toMatch(line);
  expect(stormTerminal({ colour: false }).report(clean)).toMatch(/checked +19 of 20 repeated runs equal/);
  expect(text).not.toContain('new behaviour');
  expect(stormTerminal({ colour: false }).report(clean)).not.toMatch(/never fired|rule|stopped/);
  expect(stormTerminal({ colour: true }).report(clean)).toContain('\u001b[');
});

test('the terminal says when a storm that must cover its faults has not checked their effects', () => {
  const textOf = (coverage, withoutEffect) => stormTerminal({ colour: false }).report({ ...clean, coverage, withoutEffect });
  const unchecked = /caveat +Whether each fault has an effect was not checked/;
  expect(textOf({ decides: true, rule: '' }, null)).toMatch(unchecked);
  expect(textOf({ decides: true, rule: '' }, [])).not.toMatch(unchecked);
  expect(textOf({ decides: true, goalsOnly: true, rule: '' }, null)).not.toMatch(unchecked);
  expect(textOf({ decides: false, rule: '' }, null)).not.toMatch(unchecked);
});

test('a storm does not claim the profile swarm for simulations that kept their own faults', () => {
  const textOf = (more) => stormTerminal({ colour: false, verbose: true }).report({ ...clean, ...more });
  expect(textOf({ profile: 'swarm' })).toContain(', profile swarm');
  expect(textOf({ profile: 'swarm', ownFaults: true })).toContain(", each simulation's own faults");
  expect(textOf({ profile: 'calm', ownFaults: true })).toContain(', profile calm');
});

test('--verbose says how many steps had each kind of fault, and names a few that had none', () => {
  const steps = {
    seen: 40,
    crashed: 33,
    paused: 21,
    isolated: 9,
    neverHit: ['a', 'b', 'c', 'd', 'e'].map((host) => `${host}: start > timer 1 s`),
  };
  expect(stormTerminal({ colour: false }).report({ ...clean, steps })).not.toMatch(/never hit|seen on servers/);
  const text = stormTerminal({ colour: false, verbose: true }).report({ ...clean, steps });
  expect(text).toMatch(/steps +40 seen on servers: 33 had a crash, 21 a pause, 9 an isolation\n/);
  expect(text).toMatch(/never hit +a: start > timer 1 s\n +b: .*\n +c: .*\n +and 2 more/);
});

test('a clean storm has at most fourteen lines, whatever it has to say', () => {
  const names = Array.from({ length: 50 }, (_, nth) => `a rather long name ${nth}`);
  const talkative: StormReport = {
    ...clean,
    coverage: { decides: false, rule: 'the rule' },
    steps: { seen: 50, crashed: 0, paused: 0, isolated: 0, neverHit: names },
    inert: names,
    withoutEffect: [],
    neverReached: names,
    untried: { knobs: names, pairs: { disk: names }, api: names },
    caveats: [{ id: 'one', text: names.join(' '), runs: 3 }],
    guidedRuns: 5,
    machines: [{ name: 'east', runs: 1 }],
  };
  const lines = stormTerminal({ colour: false }).report(talkative).trimEnd().split('\n');
  expect(lines).toHaveLength(14);
  expect(lines.join('\n')).toMatch(/caveat .*never reached/s);
  expect(stormTerminal({ colour: false, verbose: true }).report(talkative)).toContain('never used');
});

test('a group has the message of its smallest run as its title', () => {
  const failures = bad.failures.map((group) => ({ ...group, signature: 'it finds #', message: 'it finds 0' }));
  expect(stormTerminal({ colour: false }).report({ ...bad, failures })).toMatch(/^1\. it finds 0\n/);
});

test('the terminal says which machines shared a storm, and that it lost its Redis', () => {
  const machines = [
    { name: 'east.7', runs: 1_200 },
    { name: 'west\u001b.9', runs: 3 },
  ];
  const text = stormTerminal({ colour: false }).report({ ...clean, machines, stopped: 'queue-lost', notRun: 2 });
  expect(text).toMatch(/machines +east\.7 1.?200, west\?\.9 3\n/);
  expect(text).toMatch(/stopped +by the loss of its Redis connection; 2 runs not done/);
});

test('JSON is the report as it is, with its groups', () => {
  expect(JSON.parse(stormJson.report(bad))).toEqual({
    format: 'kelpie-dst-storm-report',
    ...bad,
    groups: bad.failures.map(({ count, reproduce }) => expect.objectContaining({ count, reproduce })),
  });
});

test('JUnit has a case for each scenario and one for coverage, escaped', () => {
  expect(junit.report(clean)).toContain('tests="2" failures="0"');
  const xml = junit.report(bad);
  expect(xml).toContain('tests="2" failures="2"');
  expect(xml).toContain('conservation: 5% &lt;lost&gt;, &quot;all&quot;\n  2 seeds\n  npx kelpie-dst run --seed 9</failure>');
  expect(xml).toContain('never fired: disk/rot\nwithout effect: disk/full\nnever reached: pigs flew');
  expect(junit.report({ ...bad, coverage: { decides: false, rule: '' } })).toContain('failures="1"');
  expect(junit.report({ ...bad, scenarios: [{ id: 'a\u0000\u001b', seeds: 1, failed: 0 }] })).toContain('name="a??"');
});

test('GitHub gets a line for each group, encoded as its runner reads it', () => {
  expect(github.report(clean)).toBe('');
  expect(github.report(bad).split('\n')).toEqual([
    '::error title=bank%3A conservation%3A 5%25 <lost>%2C "all"::2 failing seeds%0Anpx kelpie-dst run --seed 9',
    '::error title=not covered by this storm::never fired: disk/rot%0Awithout effect: disk/full%0Anever reached: pigs flew%0Athe rule',
    '',
  ]);
});

test('the terminal names a few of the coverage goals that a small storm missed, and all of them when they fail the storm', () => {
  const neverReached = Array.from({ length: 20 }, (_, nth) => `goal ${nth}`);
  const coverageText = (decides: boolean): string =>
    stormTerminal({ colour: false })
      .report({ ...clean, neverReached, coverage: { decides, rule: 'the rule' } })
      .replaceAll(/\n +/g, ' ');
  expect(coverageText(false)).toContain('never reached  goal 0, goal 1,');
  expect(coverageText(false)).toContain('goal 7, and 12 more rule');
  expect(coverageText(true)).toContain('goal 18, goal 19 rule');
});

test('a storm over several scenarios names every coverage goal that it missed', () => {
  const neverReached = Array.from({ length: 20 }, (_, nth) => `goal ${nth}`);
  const scenarios = [...clean.scenarios, { id: 'shop', seeds: 9, failed: 0 }];
  const storm: StormReport = { ...clean, scenarios, neverReached, coverage: { decides: false, rule: 'the rule' } };
  expect(stormTerminal({ colour: false }).report(storm)).toContain(`never reached  ${neverReached.join(', ')}\n`);
});

test('a report that lacks a shard says so, even if another shard ended early', () => {
  const storm: StormReport = { ...clean, notRun: 500, missingShards: [2], stopped: 'budget' };
  expect(stormTerminal({ colour: false }).report(storm)).toMatch(/caveat +No results of shard 2/);
  expect(junit.report(storm)).toContain('<failure message="No results of shard 2');
});

test('a fault that never fired is no error in CI where only goals decide', () => {
  const storm: StormReport = { ...clean, inert: ['disk/full'], coverage: { decides: true, goalsOnly: true, rule: 'goals' } };
  expect(junit.report(storm)).toContain('failures="0"');
  expect(github.report(storm)).toMatch(/^::notice/);
});

test('a storm that was killed before its check of fault effects does not pass', () => {
  const storm: StormReport = { ...clean, stopped: 'interrupted', withoutEffect: null, coverage: { decides: true, rule: '' } };
  expect(junit.report(storm)).toContain('<failure message="The storm did not finish');
  expect(junit.report({ ...storm, stopped: 'budget' })).not.toContain('<failure');
});
