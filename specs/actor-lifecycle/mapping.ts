/**
 * One instance for each actor on each node that ever activates it. Events of an activation that has ended are no steps, for example when a
 * dropped activation learns the outcome of its commit. The commit took effect earlier or not at all.
 *
 * The mailbox of the model is small and does not accept calls during a deactivation. If more calls wait than fit, the mapping delays the
 * start of the deactivation in the model until the remaining ones fit.
 */
import type { TraceEvent } from '../../src/core/trace.js';
import type { Mapping, Observation, SpecState, Instances } from '../../src/core/mapping.js';
import { type Projection, projectEvents, type BodyOf, stateIs, step } from '../projection.js';
import type { EventBody } from '../../src/kelpie/events/kelpie-events.js';

const EVENT_TYPES = [
  'boot',
  'activate.start',
  'claim.commit',
  'claim.lost',
  'activate.fail',
  'activate.load',
  'activate.done',
  'invoke.start',
  'commit.start',
  'rollback',
  'invoke.end',
  'deactivate.start',
  'deactivate.yield',
  'deactivate.done',
  'activate.drop',
] as const;
type Type = (typeof EVENT_TYPES)[number];

/** What the running commit does to the state. */
type Change = 'FinishWrite' | 'FinishDelete' | 'FinishFail';

interface Activation {
  readonly instance: string;
  /** The claim was lost. An `activate.fail` after it is the same failure. */
  claimLost: boolean;
  /** Token of the current activation, 0 for none. */
  token: number;
  /** Token of the last activation that was deactivated. An `activate.drop` after it is no step. */
  deactivatedToken: number;
  /** The last token under which this node had the actor. */
  lastToken: number;
  running: string | null;
  /** The deactivation has started, but is delayed in the model until this many more calls have started. */
  surplus: number;
  /** Calls that may still start because the hook has given way to them. */
  admitted: number;
  /** What the latest commit of the running invocation does. */
  change: Change;
  committing: boolean;
  /** A hook changed the state, which is no step of the model. The next load shows the state again. */
  hookWrote: boolean;
  /** Invocations of dropped activations that have not ended yet, with their tokens. The next activation may serve the same request. */
  readonly abandoned: string[];
}

const invocationKey = (token: number, request: string): string => `${token} ${request}`;

const restart = step('Restart');
const runs = stateIs('a call is running', (state) => state['running'] === true);
const crash: Observation = { key: 'Crash', steps: [{ action: 'Crash' }], still: (state) => state['phase'] === 'Down' };

/** Size of the model's mailbox. */
const MAILBOX = 2;
const callsOf = (state: SpecState): number => (state['queue'] as number) + (state['running'] === true ? 1 : 0);
const pendingIs = (calls: number): Observation => stateIs(`pending calls: ${calls}`, (state) => callsOf(state) === calls);
const active = stateIs('the actor is active', (state) => state['phase'] === 'Active');
const storedIs = (stored: boolean): Observation =>
  stateIs(stored ? 'the actor has a state' : 'the actor has no state', (state) => state['stored'] === stored);

/** The commit may have taken effect without an event. */
const maybe = (change: Change): Observation => ({ key: `maybe ${change}`, steps: [{ action: change }], still: () => true });

class Lifecycles implements Projection<Type> {
  readonly #instances: Instances;
  readonly #activations = new Map<string, Map<string, Activation>>();
  /** The newest token of each actor on any node. */
  readonly #newest = new Map<string, number>();

  constructor(instances: Instances) {
    this.#instances = instances;
  }

  observe(body: BodyOf<Type>, { node }: TraceEvent): void {
    if (body.type === 'boot') return this.#booted(node);
    const activation = this.#activation(node, body.actor);
    const see = (observation: Observation): void => this.#instances.see(activation.instance, observation);
    switch (body.type) {
      case 'activate.start':
        Object.assign(activation, { claimLost: false, token: 0, deactivatedToken: 0, surplus: 0, admitted: 0 });
        return see(step('Activate'));
      case 'claim.commit':
        activation.token = body.token;
        this.#newest.set(body.actor, Math.max(body.token, this.#newest.get(body.actor) ?? 0));
        return;
      case 'claim.lost':
        activation.claimLost = true;
        return see(step('ActivateFail'));
      case 'activate.fail':
        activation.token = 0;
        return activation.claimLost ? undefined : see(step('ActivateFail'));
      case 'activate.load': {
        const stored = body.state !== null;
        // Tokens grow with every grant. Without a gap no other node had the actor since. If the response to this claim was late, a newer
        // holder may exist. Then the loaded state is that of the newer holder, and the fence rejects the commits of this activation.
        const isOwnState =
          body.token <= activation.lastToken + 1 && body.token >= (this.#newest.get(body.actor) ?? 0) && !activation.hookWrote;
        activation.lastToken = body.token;
        activation.hookWrote = false;
        return see(isOwnState ? storedIs(stored) : step('Elsewhere', stored));
      }
      case 'activate.done':
        return see(step('ActivateDone'));
      case 'invoke.start':
        if (body.tries > 1 && body.token === activation.token) return see(runs);
        if (body.tries > 1) return;
        Object.assign(activation, { running: body.request, change: 'FinishFail', committing: false });
        if (activation.admitted > 0) {
          activation.admitted--;
          see(step('GiveWay'));
        }
        see(step('Start'));
        if (activation.surplus === 1) return this.#startDeactivation(activation);
        if (activation.surplus > 1) activation.surplus--;
        return;
      case 'commit.start':
        if (body.request === null && (body.state !== null || body.stateDeleted)) activation.hookWrote = true;
        if (body.request !== activation.running || body.token !== activation.token || body.request === null) return;
        activation.change = body.stateDeleted ? 'FinishDelete' : body.state === null ? 'FinishFail' : 'FinishWrite';
        activation.committing = true;
        return see(runs);
      case 'rollback':
        if (body.request === activation.running && body.token === activation.token) activation.committing = false;
        return;
      case 'invoke.end': {
        const abandoned = activation.abandoned.indexOf(invocationKey(body.token, body.request));
        if (abandoned >= 0) {
          activation.abandoned.splice(abandoned, 1);
          return;
        }
        const change = body.commit === null ? 'FinishFail' : activation.change;
        activation.running = null;
        return see(step(change));
      }
      case 'deactivate.start': {
        this.#startDeactivation(activation);
        const running = activation.running === null ? 0 : 1;
        const surplus = body.pending - running - MAILBOX;
        if (body.reason !== 'idle' && surplus > 0) {
          activation.surplus = surplus;
          return see(active);
        }
        see(step(body.reason === 'idle' ? 'DeactivateIdle' : 'DeactivateAsked'));
        return see(pendingIs(Math.min(body.pending, running + MAILBOX)));
      }
      case 'deactivate.yield':
        activation.admitted = body.calls;
        return this.#startDeactivation(activation);
      case 'deactivate.done':
        // Calls that never started were answered or sent to another node.
        this.#startDeactivation(activation);
        activation.deactivatedToken = body.token;
        return see(step('DeactivateDone'));
      case 'activate.drop':
        return body.token === activation.deactivatedToken ? undefined : this.#dropped(activation);
      default:
    }
  }

  #activation(node: string, actor: string): Activation {
    const ofNode = this.#activations.getOrInsertComputed(node, () => new Map<string, Activation>());
    return ofNode.getOrInsertComputed(actor, () => ({
      instance: `${actor}@${node}`,
      claimLost: false,
      token: 0,
      deactivatedToken: 0,
      lastToken: 0,
      running: null,
      surplus: 0,
      admitted: 0,
      change: 'FinishFail',
      committing: false,
      hookWrote: false,
      abandoned: [],
    }));
  }

  /** Starts a delayed deactivation in the model. */
  #startDeactivation(activation: Activation): void {
    if (activation.surplus === 0) return;
    activation.surplus = 0;
    this.#instances.see(activation.instance, step('DeactivateAsked'));
  }

  #dropped(activation: Activation): void {
    if (activation.running !== null) activation.abandoned.push(invocationKey(activation.token, activation.running));
    this.#maybeCommitted(activation);
    Object.assign(activation, { token: 0, running: null, surplus: 0 });
    this.#instances.see(activation.instance, step('Drop'));
  }

  /** The running commit may have taken effect. */
  #maybeCommitted(activation: Activation): void {
    if (activation.running !== null && activation.committing && activation.change !== 'FinishFail')
      this.#instances.see(activation.instance, maybe(activation.change));
  }

  processEnded(node: string): void {
    for (const activation of this.#activations.get(node)?.values() ?? []) {
      this.#maybeCommitted(activation);
      Object.assign(activation, { token: 0, deactivatedToken: 0, running: null, surplus: 0 });
      activation.abandoned.length = 0;
      this.#instances.see(activation.instance, crash);
    }
  }

  #booted(node: string): void {
    for (const activation of this.#activations.get(node)?.values() ?? []) this.#instances.see(activation.instance, restart);
  }
}

export const mapping: Mapping<EventBody['type']> = {
  module: 'KelpieActorLifecycle',
  hidden: ['Deliver', 'TimeOut', 'IdlePasses', 'Hook'],
  ...projectEvents(EVENT_TYPES, (instances) => new Lifecycles(instances)),
};
