/** What generated actors and their callers report, as user code would log it. Values are in the form of `shown`. */
import { describing, type EventDescriptions } from '../../../src/core/event-descriptions.js';
import type { Micros } from '../../../src/core/ports.js';
import type { Sentences, TraceEvent } from '../../../src/core/trace.js';
import type { EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import type { Call, Program } from './program.js';

/** Why the code of an actor runs. */
export type Entry =
  /** `send` names the call in `program.send`. */
  | { readonly is: 'call'; readonly send: string; readonly argument: string }
  | { readonly is: 'onActivate' | 'onDeactivate'; readonly steps: Program }
  | {
      readonly is: 'onReminder';
      readonly name: string;
      readonly dueMicros: Micros;
      readonly reminder: string;
      readonly failures?: number;
      readonly error?: string | null;
    };

/** `run` and `send` are unique in a simulation. A run is one attempt of an operation or a hook. */
export type ProgramEventBody =
  /**
   * `by` is the run that calls, `client`, or `node` for the program of a node. The argument carries `name`, or else `send`. An actor
   * gives a call the same `name` in each of its runs.
   */
  | {
      readonly type: 'program.send';
      readonly actor: string;
      readonly send: string;
      readonly by: string;
      readonly call: Call;
      readonly name?: string;
    }
  | {
      readonly type: 'program.receive';
      readonly actor: string;
      readonly send: string;
      readonly seen: string;
      readonly unsure: boolean;
      readonly blocked?: true;
      /** The error says that no living node has the type of an actor, and some node does lack one. */
      readonly unserved?: true;
    }
  /** `actor` is `ctx.self`, `request` is `ctx.request`, and `version` is that of the code. */
  | {
      readonly type: 'program.begin';
      readonly actor: string;
      readonly run: string;
      readonly request: string | null;
      readonly version: number;
      readonly entry: Entry;
      /** How many runs have served the same request, due time or hook before. Absent for none. */
      readonly repeats?: number;
    }
  /** The code calls `ctx.record`. */
  | { readonly type: 'program.record'; readonly actor: string; readonly run: string; readonly name: string; readonly input?: string }
  /** The function of that record begins. The fields say what the code must get from it, whether it `returns`, and how long it takes. */
  | ({
      readonly type: 'program.work';
      readonly actor: string;
      readonly run: string;
      readonly returns?: true;
      /** The idempotency key that it gets. */
      readonly key?: string;
      readonly micros?: Micros;
    } & RecordOutcome)
  /** That record ends, and `ctx.signal` is not aborted. */
  | ({ readonly type: 'program.recorded'; readonly actor: string; readonly run: string } & RecordOutcome)
  /** The next step has ended. `code` is its text. */
  | { readonly type: 'program.step'; readonly actor: string; readonly run: string; readonly code: string; readonly seen: string }
  /** The code waits for a timer or another actor until its next step ends. `micros` is null if it cannot tell for how long. */
  | { readonly type: 'program.wait'; readonly actor: string; readonly run: string; readonly micros: Micros | null }
  | { readonly type: 'program.end'; readonly actor: string; readonly run: string; readonly threw: boolean }
  | { readonly type: 'program.on-end'; readonly actor: string };

type RecordOutcome = { readonly seen: string; readonly unsure: boolean; readonly cause?: string };

export type ProgramEventOf<Type extends ProgramEventBody['type']> = Extract<ProgramEventBody, { readonly type: Type }>;

/** Every event of a run with generated actors. */
export type AnyBody = EventBody | ProgramEventBody;

export const anyBodyOf = (event: TraceEvent): AnyBody => event.body as AnyBody;

const SENTENCES: Sentences<ProgramEventBody> = {
  'program.send': ({ actor, send, call }) =>
    `sends ${send} to ${actor}${call.requestId === undefined ? '' : ` with the id ${call.requestId}`}`,
  'program.receive': ({ actor, send, seen, unsure }) =>
    `gets the response to ${send} from ${actor}: ${seen}${unsure ? ', indeterminate' : ''}`,
  'program.begin': ({ actor, run, entry }) =>
    `${actor} begins run ${run}, of ${entry.is === 'call' ? `${entry.send} with ${entry.argument}` : entry.is}`,
  'program.step': ({ actor, code, seen }) => `${actor}: ${code} -> ${seen}`,
  'program.record': ({ actor, run, name }) => `${actor} records ${name} in run ${run}`,
  'program.work': ({ actor, seen }) => `${actor} runs the function of its record -> ${seen}`,
  'program.recorded': ({ actor, seen, unsure }) => `${actor} gets from its record: ${seen}${unsure ? ', indeterminate' : ''}`,
  'program.wait': ({ actor, run }) => `${actor} waits in run ${run}`,
  'program.end': ({ actor, run, threw }) => `${actor} ${threw ? 'throws in' : 'returns from'} run ${run}`,
  'program.on-end': ({ actor }) => `runs onEnd of ${actor}`,
};

const IMPORTANCE: Readonly<Record<string, number>> = { 'program.begin': 50, 'program.step': 46, 'program.receive': 44 };
const IMPORTANCE_OF_OTHERS = 20;

export const programEvents: EventDescriptions = describing(SENTENCES, (type) => IMPORTANCE[type] ?? IMPORTANCE_OF_OTHERS);
