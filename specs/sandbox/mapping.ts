/** One instance for each slot of each incarnation of a node, since a new process has new slots. */
import type { TraceEvent } from '../../src/core/trace.js';
import type { Instances, Mapping } from '../../src/core/mapping.js';
import { type BodyOf, projectEvents, type Projection, stateIs, step } from '../projection.js';
import type { EventBody } from '../../src/kelpie/events/kelpie-events.js';

const EVENT_TYPES = ['sandbox.change', 'sandbox.run'] as const;
type Type = (typeof EVENT_TYPES)[number];
type Change = BodyOf<'sandbox.change'>;

const BY_NEW_STATE: Readonly<Record<Exclude<Change['to'], 'running'>, string>> = {
  creating: 'Create',
  paused: 'Pause',
  failed: 'Fail',
  destroying: 'Destroy',
  stopped: 'Gone',
};

const actionOf = ({ from, to }: Change): string => (to !== 'running' ? BY_NEW_STATE[to] : from === 'paused' ? 'Resume' : 'Ready');

const run = step('Run');
const CRASH = step('Crash');
/** Impossible in the correct model, which closes such a sandbox. */
const uncommitted = stateIs(
  'a command runs on files that its actor has not committed',
  ({ state, files }) => state === 'Running' && files === 'Lost',
);

class Slots implements Projection<Type> {
  readonly #instances: Instances;
  /** Those in use, by node. */
  readonly #used = new Map<string, Set<string>>();

  constructor(instances: Instances) {
    this.#instances = instances;
  }

  observe(body: BodyOf<Type>, { node, incarnation }: TraceEvent): void {
    const instance = `${node}/${incarnation}/${body.slot}`;
    if (body.type === 'sandbox.run') return this.#instances.see(instance, body.files === body.kept ? run : uncommitted);
    this.#instances.see(instance, step(actionOf(body)));
    const used = this.#used.get(node) ?? new Set();
    if (body.to === 'stopped') used.delete(instance);
    else this.#used.set(node, used.add(instance));
  }

  processEnded(node: string): void {
    for (const instance of this.#used.get(node) ?? []) this.#instances.see(instance, CRASH);
    this.#used.delete(node);
  }
}

export const mapping: Mapping<EventBody['type']> = {
  module: 'KelpieSandbox',
  hidden: ['Made', 'NotMade', 'Withdraw', 'Commit', 'Rollback', 'Ended'],
  ...projectEvents(EVENT_TYPES, (instances) => new Slots(instances)),
};
