/** Checks traces of a test mapping against a real spec, with the real engines. */
import { beforeAll, describe, expect, test } from 'vitest';
import type { Mapping } from '../../../src/core/mapping.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { readSpecs, type Spec } from '../model-checkers/spec-catalogue.js';
import { tlc } from '../../fixtures/installed-tlc.js';
import { checkTrace } from './check-trace.js';
import { InstanceRecorder } from './instance-recorder.js';
import type { RecordedInstance, TraceVerdict } from './trace.js';

const HIDDEN = ['Claim', 'Activated', 'SetState', 'PutKv', 'Fail', 'CommitApply', 'Depose'];

/** Every event names its instance and its action. Actions that begin with `looks` are no steps. */
const mapping: Mapping = {
  module: 'KelpieActorState',
  hidden: HIDDEN,
  start: (instances) => ({
    observe({ body }) {
      const { instance, action } = body as unknown as { readonly instance: string; readonly action: string };
      if (action === 'looks idle') instances.see(instance, { key: action, steps: [], still: ({ phase }) => phase === 'Idle' });
      else if (action === 'looks even') {
        instances.see(instance, {
          key: action,
          steps: [{ action: 'Drop' }],
          still: ({ mem, snap, owner }) => owner === true && mem === snap,
        });
      } else if (action === 'too big') instances.leave(instance, 'it has two heads');
      else instances.see(instance, { key: action, steps: [{ action }] });
    },
  }),
};

function instancesOf(actions: readonly (readonly [instance: string, action: string])[]): readonly RecordedInstance[] {
  const recorder = new InstanceRecorder(mapping);
  actions.forEach(([instance, action], index) => {
    const body = { type: 'test', instance, action };
    const event: TraceEvent = { index, at: index, node: 'n1', incarnation: 1, life: 1, cause: -1, body };
    recorder.observe(event);
  });
  return recorder.instances();
}

const COMMIT = ['Activate', 'looks even', 'InvokeStart', 'CommitSend', 'CommitDone', 'looks idle'];
const LOST = ['Activate', 'InvokeStart', 'CommitSend', 'CommitUnknown', 'ResolvedLost', 'Rollback', 'DeactivateStart', 'DeactivateDone'];

const both = [...COMMIT.map((action) => ['a', action] as const), ...LOST.map((action) => ['b', action] as const)];

const engines = (['embedded', 'tlc'] as const).filter((engine) => engine === 'embedded' || tlc !== undefined);

let spec: Spec;
beforeAll(() => {
  const found = readSpecs().find(({ module }) => module === mapping.module);
  if (found === undefined) throw new Error(`there is no ${mapping.module}`);
  spec = found;
});

const check = (instances: readonly RecordedInstance[], engine: 'embedded' | 'tlc'): Promise<TraceVerdict> =>
  checkTrace([{ spec, mapping, instances }], engine);

describe.each(engines)('%s', (engine) => {
  test('accepts what the spec allows, with all instances in one module', { tags: 'slow' }, async () => {
    const { rows, rejections, disagreements } = await check(instancesOf(both), engine);
    expect({ rejections, disagreements }).toEqual({ rejections: [], disagreements: [] });
    expect(rows).toMatchObject([{ module: 'KelpieActorStateTrace1', engine, instances: 2, observations: both.length, verdict: 'matched' }]);
  });

  test.each(engine === 'tlc' ? [7] : [0, 3, 7, both.length - 1])('rejects it when step %i is another one', { tags: 'slow' }, async (at) => {
    const altered = both.map((actions, index) => (index === at ? ([actions[0], 'ResolvedApplied'] as const) : actions));
    const { rows, rejections, disagreements } = await check(instancesOf(altered), engine);
    const [instance] = both[at] ?? [];
    expect(disagreements).toEqual([]);
    expect(rejections).toMatchObject([{ instance, stop: { matched: at - (instance === 'b' ? COMMIT.length : 0) } }]);
    expect(rows.map(({ verdict }) => verdict).sort()).toEqual(['matched', 'rejected']);
  });
});

test('a rejection has the state before the step and the allowed steps', async () => {
  const { rejections } = await check(instancesOf([...COMMIT, 'CommitDone'].map((action) => ['a', action])), 'embedded');
  const [rejection] = rejections;
  expect(rejection?.stop).toMatchObject({ matched: COMMIT.length, seen: { event: { index: COMMIT.length } } });
  expect(rejection?.stop.states[0]).toMatchObject({ phase: 'Idle', stage: 'Serving' });
  expect(rejection?.stop.allowed).toEqual(expect.arrayContaining(['Crash', 'DeactivateStart', 'Drop', 'InvokeStart']));
});

test('an observation without a step is rejected when its condition is false', async () => {
  const { rejections, disagreements } = await check(
    instancesOf(['Activate', 'InvokeStart', 'looks idle'].map((action) => ['a', action])),
    'embedded',
  );
  expect(disagreements).toEqual([]);
  expect(rejections).toMatchObject([{ stop: { matched: 2 } }]);
});

test('instances without an observation are not checked', async () => {
  const left = instancesOf([['a', 'too big']]);
  expect(left).toMatchObject([{ left: 'it has two heads', seen: [] }]);
  expect((await check(left, 'embedded')).rows).toEqual([]);
});

test('observations after the end of an instance are ignored', () => {
  const [instance] = instancesOf([
    ['a', 'Activate'],
    ['a', 'too big'],
    ['a', 'Restart'],
  ]);
  expect(instance?.seen.map(({ observation }) => observation.key)).toEqual(['Activate']);
});
