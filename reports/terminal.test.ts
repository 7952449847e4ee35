import { describe, expect, test } from 'vitest';
import type { ProgramEvent } from '../src/core/ports.js';
import type { Case, Run } from '../src/core/run.js';
import type { TraceEvent } from '../src/core/trace.js';
import { json } from './json.js';
import type { SpecState } from './reporter.js';
import { fileReport, terminal } from './terminal.js';
import { type EventDescriptions, meaningOf } from '../src/core/event-descriptions.js';

const drawn: Case = {
  version: 1,
  seed: 42,
  scenario: 'two-clients',
  profile: 'swarm',
  bug: 'racy-claim',
  strategy: { kind: 'random' },
  quantumMicros: 50,
  faults: [
    {
      id: 'network/loss',
      label: 'network/loss#1',
      params: { startMicros: 1_000, durationMicros: 2_000, rate: { numerator: 5, denominator: 1_000 } },
    },
    { id: 'crash/kill', label: 'crash/kill#1', params: { startMicros: 9_000, durationMicros: 500 } },
  ],
  network: {
    latencyMicrosMin: 200,
    latencyMicrosMax: 1_500,
    jitterMicros: 100,
    tailOneIn: 500,
    tailMicros: 200_000,
    bytesPerSecond: 12_500_000,
  },
  workload: { nodes: 3, clients: 1, operations: [{ client: 1, atMicros: 0, kind: 'put' }] },
  knobs: { leaseMicros: 5_000 },
  choices: { 'cache/refuse': 4, 'lock/late': 16 },
  chaosMicros: 10_000_000,
  limits: { events: 1_000_000, simMicros: 60_000_000, queueLength: 1_000 },
};

const passed: Run = {
  seed: 42,
  scenario: 'two-clients',
  case: drawn,
  verdict: 'pass',
  withinBudget: true,
  violations: [],
  pending: [],
  judgements: { SingleActivation: 'holds' },
  simMicros: 12_345_678,
  events: 54_321,
  traceEvents: 1_234,
  traceHash: '0123456789abcdef',
  counts: { 'network.sent': 99 },
  faults: [
    { id: 'network/loss', drawn: 1, fired: 7 },
    { id: 'crash/kill', drawn: 1, fired: 0 },
  ],
  sometimes: { 'lease expired': 1_200, 'lease lost': 0 },
  spec: {
    KelpieWAL: { steps: 120, states: 17, divergences: 1, instances: 3, left: {} },
    KelpieLease: { steps: 0, states: 0, divergences: 0, instances: 0, left: {} },
  },
};

const descriptions: EventDescriptions = {
  'claim.commit': { sentence: ({ actor, token }) => `takes ${actor as string} with token ${Number(token)}`, importance: 64 },
};
const at = (index: number, node: string, body: ProgramEvent & Readonly<Record<string, unknown>>): TraceEvent => ({
  index,
  at: index * 1_000,
  node,
  incarnation: 1,
  life: 1,
  cause: index - 1,
  body,
  meaning: meaningOf(descriptions, body),
});
const trace = [
  at(0, '', { type: 'phase', phase: 'chaos' }),
  at(1, '', { type: 'fault', fault: 'network/loss', label: 'network/loss#1', action: 'begins' }),
  at(2, '', { type: 'fault', fault: 'crash/kill', label: 'crash/kill#1', action: 'begins' }),
  at(3, 'n1', { type: 'claim.commit', actor: 'bank:a', previous: null, token: 1 }),
  at(4, '', { type: 'fault', fault: 'crash/kill', label: 'crash/kill#1', action: 'heals' }),
  at(5, 'n2', { type: 'claim.commit', actor: 'bank:a', previous: null, token: 2 }),
  at(6, '', { type: 'fault', fault: 'network/loss', label: 'network/loss#1', action: 'heals' }),
];
const broken: Run = {
  ...passed,
  verdict: 'violation',
  judgements: { SingleActivation: 'violated' },
  violations: [
    {
      invariant: 'SingleActivation',
      statement: 'an actor is active on at most one node',
      promise: 'an actor is active on at most one node',
      expected: 'bank:a active on n1 alone',
      seen: 'bank:a active on n1 and n2',
      atMicros: 5_000,
      nodes: ['n1', 'n2'],
      event: 5,
      spec: 'KelpieSingleActivation!SingleActivation',
    },
  ],
};
const reproduce = 'npx kelpie-dst run --seed 42';
const plainReporter = terminal({ colour: false, verbose: true });
const briefReporter = terminal({ colour: false });
const reportOf = (run: Run, events: readonly TraceEvent[] = [], reporter = plainReporter): string =>
  reporter.report({ run, wallMs: 12.6, reproduce, trace: events });

describe('the opening', () => {
  test('prints the seed first, then everything that was drawn', () => {
    expect(plainReporter.opening?.(drawn)).toBe(
      [
        'seed 42  scenario two-clients  profile swarm  bug racy-claim',
        '  world      3 servers, 1 client, 1 operation',
        '  chaos      10 s of simulated time, in steps of 50 us',
        '  schedule   random',
        '  network    200 us to 1.5 ms one way, jitter 100 us, 1 in 500 messages takes 200 ms longer, 12 500 000 bytes/s',
        '  faults     network/loss#1  1 ms to 3 ms  rate=5/1000',
        '             crash/kill#1    9 ms to 9.5 ms',
        '  knobs      leaseMicros=5000',
        '  buggify    cache/refuse 1 in 4, lock/late 1 in 16',
        '  limits     1 000 000 events, 60 s of simulated time, queue of 1 000',
        '',
      ].join('\n'),
    );
  });

  test('marks a fault that acts only if it wakes', () => {
    const faults = drawn.faults.map((fault, at) => (at === 0 ? fault : { ...fault, dormant: { uses: [] } }));
    expect(plainReporter.opening?.({ ...drawn, faults })).toMatch(/rate=5\/1000\n.*9\.5 ms {2}\(dormant\)\n/);
  });

  test('is only the seed where nobody asked for more', () => {
    expect(briefReporter.opening?.(drawn)).toBe('seed 42  scenario two-clients  profile swarm  bug racy-claim\n');
  });

  test('says so when nothing was drawn', () => {
    const text = plainReporter.opening?.({ ...drawn, faults: [], knobs: {}, choices: {} });
    expect(text).toContain('faults     none generated');
    expect(text).toContain('knobs      none');
    expect(text).toContain('buggify    none');
  });
});

describe('the report', () => {
  test('of a run that passed has its counters only on request', () => {
    const text = reportOf(passed, [], briefReporter);
    expect(text.split('\n').length).toBeLessThan(12);
    expect(text).toContain('faults     1 of 2 fired; 1 of 2 coverage goals reached');
    expect(text).not.toContain('network.sent');
  });

  test('of a run that passed ends with the command that runs it again', () => {
    expect(reportOf(passed)).toBe(
      [
        '',
        'verdict pass',
        '  ran        12.345678 s simulated, 13 ms of wall time',
        '  trace      hash 0123456789abcdef over 1 234 events',
        '  scheduled  54 321 callbacks',
        '  fired      network/loss 7',
        '  not fired  crash/kill',
        '  reached    1 of 2 coverage goals',
        '             lease expired 1 200',
        '  counts     network.sent 99',
        '  specs      KelpieWAL 120 steps through 17 states, 1 divergence, 1 spec without a step',
        '  invariants 1 invariant holds',
        '',
        'Run it again:',
        '  npx kelpie-dst run --seed 42',
        '',
      ].join('\n'),
    );
  });

  test('of a violation says first what is wrong and what led there, then how to go on', () => {
    const explanation = {
      headline: 'not used',
      events: [3, 5],
      related: [3, 5],
      story: {
        lines: [
          { index: 3, at: 3_000, host: 'n1', words: 'takes bank:a with token 1' },
          { index: 5, at: 5_000, host: 'n2', words: 'takes bank:a with token 2', mark: 'failure' },
        ],
        bars: [],
        waiting: [],
      },
      faultEffects: [{ id: 'network/loss', effect: 'events', verdict: 'violation', invariant: 'SingleActivation' }],
      failsWithoutFaults: true,
    } as const;
    expect(briefReporter.report({ run: broken, wallMs: 12.6, reproduce, trace, explanation, shrink: 'npx kelpie-dst shrink 42' })).toBe(
      [
        '',
        'Violated: an actor is active on at most one node.',
        '  expected   bank:a active on n1 alone',
        '  seen       bank:a active on n1 and n2',
        '  faults     it needs no fault',
        '',
        'What led there:',
        '      3.0 ms  n1  takes bank:a with token 1',
        '>     5.0 ms  n2  takes bank:a with token 2',
        '',
        'verdict violation, 12.345678 s simulated',
        '  --verbose also prints the case, the statistics and more events',
        '',
        'Find a smaller case that fails in the same way:',
        '  npx kelpie-dst shrink 42',
        '',
        'To pause a debugger there, add --debug --at 5 to the next command. --verbose numbers the other events.',
        '',
        'Run it again:',
        `  ${reproduce}`,
        '',
      ].join('\n'),
    );
  });

  test('of a violation has the events before it as they were emitted, and the active faults, on request', () => {
    const text = reportOf(broken, trace);
    expect(text).toMatch(/^>\s+0\.005000\s+claim\.commit actor=bank:a previous=null token=2$/m);
    // Later events did not lead to the failure.
    expect(text).not.toContain('0.006000');
    expect(text).toContain('Faults active at that time:\n  network/loss#1  1 ms to 3 ms  rate=5/1000\n\nRun it again:');
  });

  test('in a file has what explains the failure first, and the details under a heading', () => {
    const run = { ...broken, case: { ...drawn, knobs: {}, choices: {} } };
    const [summary, details] = fileReport({ run, wallMs: 1, reproduce, trace }, '\nShrunk in 3 runs\n').split(/^--- Details.*/m);
    expect(summary).toMatch(/^Violated: .*Run it again:.*Shrunk in 3 runs/s);
    expect(summary).not.toMatch(/scheduled|limits|The events that led/);
    expect(details).toMatch(/seed 42.*limits.*scheduled.*The events that led/s);
    expect(details).not.toMatch(/knobs|buggify/);
  });

  test('of a history says in plain words what is wrong', () => {
    const seen = 'ben: read x -> null is impossible after ann: write x 1';
    const violation = { ...broken.violations[0], invariant: 'linearizability', seen, history: { operations: [], stuck: 0 } };
    const text = reportOf({ ...broken, case: { ...drawn, workload: { ...drawn.workload, hosts: [] } }, violations: [violation] });
    expect(text).toContain('Violated: linearizability. A client got a result that no order of the operations can explain.');
    expect(text).toContain('ben: read x -> null is impossible after ann: write x 1');
  });

  test('of a violation counts the invariants that were not judged', () => {
    const text = reportOf({
      ...broken,
      judgements: { SingleActivation: 'violated', Durability: 'unknown', Idempotency: 'unknown', Order: 'holds' },
    });
    expect(text).toContain(
      '  invariants 1 invariant holds, 2 not judged because the run ended early\n             SingleActivation violated\n',
    );
    expect(reportOf({ ...passed, judgements: { Durability: 'unknown' } })).toContain(
      '  invariants 0 invariants hold\n             Durability unknown\n',
    );
  });

  test('of a violation shows the state of its spec, with the few values that a variable may have', () => {
    const specState: SpecState = {
      module: 'KelpieSingleActivation',
      instance: 'bank:a',
      after: 'Claim',
      states: 1_200,
      variables: [
        { name: 'holder', values: ['"n1"'], count: 1 },
        { name: 'up', values: ['{"n1", "n2"}', '{"n1"}'], count: 2 },
        { name: 'clock', values: ['1', '2', '3'], count: 9 },
      ],
    };
    const text = plainReporter.report({ run: broken, wallMs: 12.6, reproduce, trace, specState });
    expect(text).toContain(
      [
        'State of bank:a in the spec KelpieSingleActivation, after Claim; 1 200 states are possible:',
        '  holder  "n1"',
        '  up      {"n1", "n2"} or {"n1"}',
        '  with many possible values: clock',
      ].join('\n'),
    );
    const one = { ...specState, after: null, states: 1, variables: [] };
    expect(plainReporter.report({ run: broken, wallMs: 12.6, reproduce, trace, specState: one })).toContain(
      'State of bank:a in the spec KelpieSingleActivation, in its initial state:\n',
    );
  });

  test('names the file with all events, and for a failure the command that looks for a smaller case', () => {
    const more = { shrink: 'npx kelpie-dst shrink 42', traceFile: 'events.jsonl' };
    const ending = `All events are in events.jsonl\n\nFind a smaller case that fails in the same way:\n  npx kelpie-dst shrink 42\n\nRun it again:\n  ${reproduce}\n`;
    expect(plainReporter.report({ run: broken, wallMs: 12.6, reproduce, trace, ...more })).toContain(ending);
    expect(plainReporter.report({ run: passed, wallMs: 12.6, reproduce, trace, ...more })).not.toContain('smaller');
    expect(JSON.parse(json.report({ run: broken, wallMs: 12.6, reproduce, trace, ...more }))).toMatchObject({
      shrink: more.shrink,
      trace: more.traceFile,
    });
  });

  test('of a run without convergence says what is missing, and shows the last events of that', () => {
    const text = reportOf(
      { ...passed, verdict: 'liveness', reason: 'not converged within 30 s', pending: ['client c1 waits for its answer'] },
      trace,
    );
    expect(text).toContain('\nnot converged within 30 s\n');
    const named = reportOf(
      { ...passed, verdict: 'liveness', reason: 'not converged', pending: ['n1 is no member', 'n3 is no member'] },
      trace,
      briefReporter,
    );
    expect(named).toContain(
      '\nnot converged\n  missing    n3 is no member\n\nWhat led there:\n!     1.0 ms  world  fault network/loss begins',
    );
    expect(named).toContain('\n      3.0 ms  n1     takes bank:a');
    expect(text).toContain('Faults active at that time:\n  none\n');
  });

  test('of a run that was cut off has no hash and no events to show', () => {
    const text = reportOf({ ...passed, verdict: 'hang', reason: 'no progress for 10 s of wall time', traceHash: '' });
    expect(text).toContain('verdict hang');
    expect(text).toContain('no progress for 10 s of wall time');
    expect(text).not.toContain('hash');
    expect(text).not.toContain('last events');
  });

  test('beyond the budget says that liveness was not checked', () => {
    expect(reportOf({ ...passed, withinBudget: false })).toContain('verdict pass  (beyond the fault budget: only safety is checked)');
  });

  test('colours only when asked', () => {
    const coloured = terminal({ colour: true, verbose: true });
    const strip = (text: string): string => text.replaceAll(/\p{Cc}\[\d+m/gu, '');
    for (const run of [passed, broken]) {
      const text = coloured.report({ run, wallMs: 12.6, reproduce, trace });
      expect(text).toContain('\u001b[');
      expect(strip(text)).toBe(reportOf(run, trace));
      expect(reportOf(run, trace)).not.toContain('\u001b');
    }
  });

  test('lets no control code of the program through', () => {
    const text = reportOf({ ...passed, verdict: 'crash', reason: 'n1 crashed: \u001b[2Jboo\nat line 1', pending: ['\u0007'] });
    expect(text).toContain('n1 crashed: ?[2Jboo\nat line 1');
    expect(text.replaceAll('\n', '')).not.toMatch(/\p{Cc}/u);
  });
});

describe('the JSON document', () => {
  test('has the documented fields', () => {
    const document: unknown = JSON.parse(json.report({ run: broken, wallMs: 12.6, reproduce, trace }));
    expect(document).toMatchObject({
      seed: 42,
      scenario: 'two-clients',
      profile: 'swarm',
      bug: 'racy-claim',
      verdict: 'violation',
      simMicros: 12_345_678,
      wallMs: 13,
      events: 54_321,
      traceHash: '0123456789abcdef',
      violations: [{ invariant: 'SingleActivation', atMicros: 5_000, nodes: ['n1', 'n2'] }],
      faults: [
        { id: 'network/loss', drawn: 1, fired: 7 },
        { id: 'crash/kill', drawn: 1, fired: 0 },
      ],
      sometimes: { 'lease expired': 1_200, 'lease lost': 0 },
      spec: {},
      reproduce,
      case: drawn,
    });
    expect(json.opening).toBeUndefined();
  });

  test('leaves out what there is not', () => {
    const { bug: _, ...correct } = drawn;
    const document = JSON.parse(json.report({ run: { ...passed, case: correct }, wallMs: 1, reproduce, trace: [] })) as object;
    expect(document).not.toHaveProperty('bug');
    expect(document).not.toHaveProperty('reason');
  });
});

test('--verbose numbers the events of a violated invariant, for --at', () => {
  expect(reportOf(broken, trace)).toMatch(/^> .* n2 .*\(event 5\)$/m);
  expect(reportOf(broken, trace, briefReporter)).not.toContain('event 5)');
});
