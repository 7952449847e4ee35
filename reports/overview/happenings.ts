/** Collects what an overview tells, one event at a time and in bounded memory, so that a passing run needs no trace. */
import type { EventDescription, EventDescriptions, EventTrait, OperationStep } from '../../src/core/event-descriptions.js';
import { withOperation } from '../../src/core/operations/request-operation.js';
import type { Micros, NodeId, TraceValue } from '../../src/core/ports.js';
import { OTHER_HOST, type Run } from '../../src/core/run.js';
import type { TraceEvent, WorldEvent } from '../../src/core/trace.js';
import { hasFired } from '../fault-starts.js';
import { hasTrait } from '../meanings.js';
import { plainWords, shownText } from '../plain-events.js';
import type { FaultEpisode, Happenings, Moment, Outcome } from './overview.js';
import type { Measurement, MeasurementEvent } from '../../src/core/measurement.js';

const MOMENTS_MAX = 1_000;
const EPISODES_MAX = 1_000;
const KINDS_MAX = 100;
const SUBJECTS_MAX = 100_000;
const OPEN_MAX = 10_000;
const OTHER_KINDS = 'other';

const WORLD_TYPES: ReadonlySet<string> = new Set(['phase', 'fault', 'boot', 'kill', 'crash', 'exit', 'stop', 'pause', 'resume']);
const MEASURED: MeasurementEvent['type'] = 'fitness.measured';
const TRAITS: readonly EventTrait[] = ['begins-operation', 'ends-operation', 'gains-subject', 'loses-subject', 'moves-subject'];

const isRead = (description: EventDescription): boolean =>
  'operationStep' in description || 'isRecovery' in description || description.traits?.some((trait) => TRAITS.includes(trait)) === true;

/** Whether `HappeningsWatch` reads a type of event. Describing only these saves most of the time. */
export function readTypesOf(descriptions: EventDescriptions): (type: string) => boolean {
  const types = new Set([...WORLD_TYPES, MEASURED, ...Object.entries(descriptions).flatMap(([type, one]) => (isRead(one) ? [type] : []))]);
  return types.has('*') ? () => true : (type) => types.has(type);
}

export function operationStepOf(event: TraceEvent): OperationStep | undefined {
  const { meaning, body } = event;
  if (meaning?.operationStep !== undefined) return meaning.operationStep;
  const id = meaning?.operation ?? '';
  if (hasTrait(event, 'begins-operation')) return { id, kind: body.type };
  return hasTrait(event, 'ends-operation') ? { id, outcome: 'completed' } : undefined;
}

interface Noted {
  readonly kind: Moment['kind'];
  readonly event: TraceEvent;
  /** Instead of the event's own sentence. */
  readonly words?: string;
}

interface Episode {
  readonly begins: TraceEvent<WorldEvent & { readonly type: 'fault' }>;
  toMicros: Micros | undefined;
}

interface Owner {
  readonly host: NodeId;
  readonly incarnation: number;
}

/** Reads events that have their `meaning`. */
export class HappeningsWatch {
  readonly #hosts = new Set<NodeId>();
  /** The latest incarnation of each host that has ended. */
  readonly #ended = new Map<NodeId, number>();
  readonly #owners = new Map<string, Owner>();
  readonly #noted: Noted[] = [];
  readonly #episodes = new Map<string, Episode>();
  readonly #kinds = new Map<string, number>();
  /** The kinds of the operations that have not ended. */
  readonly #open = new Map<string, string>();
  readonly #outcomes = new Map<Outcome, number>();
  readonly #measurements = new Map<string, Measurement>();
  #begun = 0;
  #omitted = 0;

  observe(event: TraceEvent): void {
    if (WORLD_TYPES.has(event.body.type)) return this.#observeWorld(event as TraceEvent<WorldEvent>);
    if (event.body.type === MEASURED) {
      const { type: _, ...measurement } = event.body as MeasurementEvent;
      this.#measurements.set(measurement.probe, measurement);
    }
    const step = operationStepOf(event);
    if (step !== undefined) this.#count(step, `${event.node} ${step.id}`);
    if (event.meaning?.isRecovery === true) this.#note({ kind: 'recovery', event });
    this.#followOwner(event);
  }

  happenings(run: Run): Happenings {
    const open = this.#begun - [...this.#outcomes.values()].reduce((sum, count) => sum + count, 0);
    return {
      hosts: [...this.#hosts],
      operations: {
        total: this.#begun,
        outcomes: { ...Object.fromEntries(this.#outcomes), ...(open > 0 ? { open } : {}) },
        kinds: Object.fromEntries(this.#kinds),
      },
      faults: [...this.#episodes.values()].map((episode) => this.#episodeOf(episode, run)),
      moments: this.#noted.map(({ kind, event, words }) => ({
        kind,
        event: event.index,
        atMicros: event.at,
        ...(kind === 'phase' && 'phase' in event.body ? { phase: String(event.body.phase) } : {}),
        host: event.node,
        words: words === undefined ? plainWords(event) : shownText(words),
      })),
      ...(this.#measurements.size > 0 && { measurements: [...this.#measurements.values()] }),
      omitted: this.#omitted,
    };
  }

  #observeWorld(event: TraceEvent<WorldEvent>): void {
    const { body, node, incarnation } = event;
    if (body.type === 'fault') return this.#observeFault({ ...event, body });
    if (body.type === 'boot') this.#hosts.add(node);
    if (body.type === 'kill' || body.type === 'crash' || body.type === 'exit') this.#ended.set(node, incarnation);
    const kind = kindOf(body);
    if (kind !== undefined) this.#note({ kind, event });
  }

  #observeFault(event: Episode['begins']): void {
    const { action, label } = event.body;
    const episode = this.#episodes.get(label);
    if (action === 'heals' && episode !== undefined) episode.toMicros = event.at;
    if (action !== 'begins') return;
    if (this.#episodes.size < EPISODES_MAX) this.#episodes.set(label, { begins: event, toMicros: undefined });
    else this.#omitted++;
  }

  #count(step: OperationStep, key: string): void {
    if (!('outcome' in step)) {
      this.#begun++;
      if (this.#open.size < OPEN_MAX) this.#open.set(key, step.kind);
      return this.#addToKind(step.kind, 1);
    }
    this.#outcomes.set(step.outcome, (this.#outcomes.get(step.outcome) ?? 0) + 1);
    const kind = this.#open.get(key);
    this.#open.delete(key);
    if (step.detail === undefined || kind === undefined || !this.#kinds.has(kind)) return;
    this.#addToKind(kind, -1);
    this.#addToKind(withOperation(kind, step.detail), 1);
  }

  #addToKind(own: string, change: 1 | -1): void {
    const kind = this.#kinds.has(own) || this.#kinds.size < KINDS_MAX ? own : OTHER_KINDS;
    const count = (this.#kinds.get(kind) ?? 0) + change;
    if (count === 0) this.#kinds.delete(kind);
    else this.#kinds.set(kind, count);
  }

  /** A takeover is a gain of a subject that another host still owned, alive or not. */
  #followOwner(event: TraceEvent): void {
    const { node: host, incarnation, meaning } = event;
    const subject = meaning?.subject;
    if (subject === undefined) return;
    const owner = this.#owners.get(subject);
    if (hasTrait(event, 'gains-subject')) {
      if (owner !== undefined && owner.host !== host)
        this.#note({ kind: 'takeover', event, words: `takes over ${subject} from ${owner.host}` });
      if (owner !== undefined || this.#owners.size < SUBJECTS_MAX) this.#owners.set(subject, { host, incarnation });
      return;
    }
    const isByOwner = owner?.host === host && owner.incarnation > (this.#ended.get(host) ?? 0);
    if (isByOwner && hasTrait(event, 'loses-subject', 'moves-subject')) this.#owners.delete(subject);
  }

  #note(noted: Noted): void {
    if (noted.kind === 'phase' || this.#noted.length < MOMENTS_MAX) this.#noted.push(noted);
    else this.#omitted++;
  }

  #episodeOf({ begins, toMicros }: Episode, run: Run): FaultEpisode {
    const { fault: id, label, nodes } = begins.body;
    const params = run.case.faults.find((draw) => draw.label === label)?.params;
    // A fault at a step is an event of its host, and one that aims at a role names the hosts that it found.
    const named = begins.node === '' ? stringsIn(nodes ?? params) : [begins.node];
    return {
      id,
      event: begins.index,
      fromMicros: begins.at,
      toMicros: toMicros ?? run.simMicros,
      hosts: [...new Set(named)].filter((name) => this.#hosts.has(name) || name === OTHER_HOST),
      fired: hasFired(run.faults, begins.body),
    };
  }
}

function kindOf(body: WorldEvent): Moment['kind'] | undefined {
  if (body.type === 'phase') return body.phase === 'setup' ? undefined : 'phase';
  if (body.type === 'boot') return body.reason === 'restart' ? 'restart' : undefined;
  if (body.type === 'pause' || body.type === 'stop') return body.type;
  if (body.type === 'resume') return 'recovery';
  // Clients end by themselves, with the code 0 or none.
  if (body.type === 'exit') return (body.code ?? 0) === 0 ? undefined : 'death';
  return 'death';
}

function stringsIn(value: TraceValue | undefined): readonly string[] {
  if (typeof value === 'string') return [value];
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(stringsIn) : [];
}
