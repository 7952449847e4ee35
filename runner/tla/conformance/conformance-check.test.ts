import { describe, expect, test } from 'vitest';
import type { Mapping } from '../../../src/core/mapping.js';
import type { ProgramEvent } from '../../../src/core/ports.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { StateGraph } from '../model-checkers/state-graph.js';
import { Conformance } from './conformance.js';
import { Tracker } from './tracker.js';

/** A lamp that is switched on and off alternately. */
const lamp = StateGraph.build({
  module: 'Lamp',
  states: [{ lit: false }, { lit: true }],
  initial: [0],
  actions: ['On', 'Off'].map((name) => ({ name, args: [], label: name })),
  steps: [
    [0, 0, 1],
    [1, 1, 0],
  ],
});

interface LampEvent extends ProgramEvent {
  readonly lamp: string;
}

/** Each lamp is an instance. The model does not have `lamp.burnt`. */
const mapping: Mapping = {
  module: 'Lamp',
  hidden: [],
  start: (instances) => ({
    observe({ body }) {
      const { lamp: name } = body as LampEvent;
      if (body.type === 'lamp.on') instances.see(name, { key: 'on', steps: [{ action: 'On' }] });
      if (body.type === 'lamp.off') instances.see(name, { key: 'off', steps: [{ action: 'Off' }] });
      if (body.type === 'lamp.burnt') instances.leave(name, 'a burnt lamp');
    },
  }),
};

const tracker = new Tracker(lamp, mapping);

/** A conformance check that has observed these events. */
function observing(...bodies: readonly LampEvent[]): Conformance {
  const conformance = new Conformance([tracker]);
  bodies.forEach((body, index) => {
    const event: TraceEvent = { index, at: index * 10, node: 'n1', incarnation: 1, life: 1, cause: -1, body };
    conformance.observe(event);
  });
  return conformance;
}

const on = { type: 'lamp.on', lamp: 'a' };
const off = { type: 'lamp.off', lamp: 'a' };

describe('a run', () => {
  test('that does what the spec allows has no divergence', () => {
    const conformance = observing(on, { ...on, lamp: 'b' }, off, on);
    expect(conformance.violations()).toEqual([]);
    expect(conformance.report()).toEqual({ Lamp: { steps: 4, states: 2, divergences: 0, instances: 2, left: {} } });
  });

  test('that does not has a violation with instance, state, event and allowed steps; other instances are still checked', () => {
    const conformance = observing(on, on, off, { ...off, lamp: 'b' }, { ...on, lamp: 'c' });
    expect(conformance.report()).toEqual({ Lamp: { steps: 4, states: 2, divergences: 2, instances: 3, left: {} } });
    expect(conformance.violations()).toEqual([
      {
        invariant: 'Lamp',
        statement: 'The spec Lamp allows every step of a run.',
        expected: 'one of Off, in the state with lit = TRUE',
        seen: 'on by lamp.on, in the instance a after on',
        atMicros: 10,
        nodes: ['n1'],
        event: 1,
        spec: 'Lamp!Next',
      },
      expect.objectContaining({ seen: 'off by lamp.off, in the instance b in its initial state', event: 3 }),
    ]);
  });

  test('that leaves the model is checked up to that event', () => {
    const conformance = observing(on, { type: 'lamp.burnt', lamp: 'a' }, on, { type: 'lamp.burnt', lamp: 'a' });
    expect(conformance.report()['Lamp']).toEqual({
      steps: 1,
      states: 2,
      divergences: 0,
      instances: 1,

      left: { 'a burnt lamp': 1 },
    });
  });

  test('with a wrong mapping throws in its report, and not in the program', () => {
    const absent: Mapping = {
      ...mapping,
      start: (instances) => ({ observe: () => instances.see('a', { key: 'x', steps: [{ action: 'Burn' }] }) }),
    };
    const conformance = new Conformance([new Tracker(lamp, absent)]);
    conformance.observe({ index: 0, at: 0, node: 'n1', incarnation: 1, life: 1, cause: -1, body: on });
    expect(() => conformance.report()).toThrow('the mapping of Lamp reports the step Burn, which the module does not have');
  });

  test('passes only events of the chosen types to a mapping', () => {
    const observed: string[] = [];
    const choosing: Mapping = {
      ...mapping,
      eventTypes: ['boot', 'kill'],
      start: () => ({ observe: ({ body }) => void observed.push(body.type) }),
    };
    const conformance = new Conformance([new Tracker(lamp, choosing)]);
    ['boot', 'stop', 'kill', 'lamp.on'].forEach((type, index) => {
      conformance.observe({ index, at: index, node: 'n1', incarnation: 1, life: 1, cause: -1, body: { type } });
    });
    conformance.report();
    expect(observed).toEqual(['boot', 'kill']);
  });

  test('has the first ten divergences of all modules, in the order of the events', () => {
    const other = StateGraph.build({
      module: 'Other',
      states: [{ lit: false }, { lit: true }],
      initial: [0],
      actions: ['On', 'Off'].map((name) => ({ name, args: [], label: name })),
      steps: [[0, 0, 1]],
    });
    const conformance = new Conformance([tracker, new Tracker(other, { ...mapping, module: 'Other' })]);
    // More events than are collected at a time. The second module does not allow a lamp to go off. At the end, a lamp goes off twice.
    const lamps = Array.from({ length: 2_000 }, (_, at) => `lamp ${at}`);
    const eventLog = [
      ...lamps.flatMap((name) => [
        { ...on, lamp: name },
        { ...off, lamp: name },
      ]),
      { ...off, lamp: 'lamp 0' },
    ];
    eventLog.forEach((body, index) => conformance.observe({ index, at: index, node: 'n1', incarnation: 1, life: 1, cause: -1, body }));
    expect(conformance.divergences.map(({ module, event }) => `${module} ${event.index}`)).toEqual(
      Array.from({ length: 10 }, (_, at) => `Other ${2 * at + 1}`),
    );
    expect(conformance.report()).toMatchObject({ Lamp: { steps: 4_001, divergences: 1 }, Other: { steps: 4_000, divergences: 2_000 } });
  });

  test('has the coverage of this run only', () => {
    const counted = observing(on).coverage().get('Lamp');
    expect(counted?.states.ids()).toEqual([0, 1]);
    expect(counted?.steps.ids()).toEqual([0]);
    expect(counted?.certain.ids()).toEqual([1]);
    expect(observing().coverage().get('Lamp')?.states.ids()).toEqual([]);
  });
});
