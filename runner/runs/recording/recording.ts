/**
 * What a run that is recorded for a report adds to its events: their lines in the user's code, their requests, what they say in their protocol,
 * and the data that they touch.
 */
import type { CallTracker } from '../../../src/core/calls.js';
import type { Catalogue } from '../../../src/core/catalogue.js';
import type { DescribeMessage, Note, Observed } from '../../../src/core/observed.js';
import type { Micros, NodeId } from '../../../src/core/ports.js';
import type { Scenario } from '../../../src/core/scenario.js';
import type { StepKind } from '../../../src/core/steps.js';
import { DISK_VERBS, toEach, type TraceEvent, type TraceListener } from '../../../src/core/trace.js';
import { messageWithCause } from '../../../src/core/values.js';
import { arrivingStream } from '../../../src/node/http/http2-arrival.js';
import { running } from '../../../src/sim/guard/gate.js';
import { keptBeside } from '../../../src/sim/trace/event-sources.js';
import type { SimulateOptions, Tracking } from '../../../src/sim/simulate-options.js';
import { type Described, describerOf } from '../describer.js';
import { emittingLine, ownLine } from '../source-lines.js';
import { CallOrigins, type Origin, type PackageFrames } from './call-origins.js';
import { RepeatedCalls } from './endless-calls.js';
import { HttpWire } from './http-wire.js';
import { observe } from './observe.js';
import { OwnMessages } from './own-messages.js';
import { lineOfFrame, type PackageCall, tellingLines } from './package-lines.js';
import { FILE_NOTES, namesOfFile, ProcessSteps } from './process-steps.js';
import { type Stated, statingLines } from './query-helpers.js';
import { RedisCommand } from './redis-command.js';

/** The world does these to a process, whatever code of it ran last. */
const WITHOUT_ORIGIN: ReadonlySet<string> = new Set(['boot', 'exit', 'stop', 'pause', 'resume', 'clock', 'connection', 'handle']);
const ENDS: ReadonlySet<string> = new Set(['kill', 'crash', 'exit']);
/** A library for locks or caches, which the user's code calls, sends from about this many lines. */
const LINES_OF_LIBRARY_CALL_MAX = 2;
const NOTES_MAX = 50_000;
const FAILS: ReadonlySet<string> = new Set(['check.failed', 'crash']);
const CHECKED_MAX = 100;

export class Recording implements CallTracker {
  readonly origins = new CallOrigins();
  /** Called with each event that has a line in the user's code. */
  onPlaced: ((event: TraceEvent, origin: Origin) => void) | undefined;
  /** Called before each event of the kernel, with its number. */
  onTurn: ((turn: number) => void) | undefined;
  readonly #steps = new ProcessSteps(this.origins);
  readonly #repeated = new RepeatedCalls();
  #stopCounting: (() => void) | undefined;
  readonly #http = new HttpWire();
  readonly #messages: OwnMessages;
  readonly #down = new Set<NodeId>();
  /** The statements and commands that have a line in the user's code. */
  readonly #stated = new Map<TraceEvent, Stated>();
  readonly #packageCalls = new Map<TraceEvent, PackageCall>();
  /** The connections that have carried data. */
  readonly #used = new Set<string>();
  #last: TraceEvent | undefined;
  #command: { readonly event: TraceEvent; readonly uses: RedisCommand } | undefined;
  /** Those of the last event. */
  #notes: Note[] = [];
  #noted = 0;
  /** See `readsData`. Of the current step. */
  #checked: (() => readonly string[])[] = [];

  constructor(describeMessage?: DescribeMessage) {
    this.#messages = new OwnMessages(describeMessage);
  }

  begin(): void {
    this.origins.begin();
    this.#steps.begin();
    this.#stopCounting = this.#repeated.listen(this.origins);
  }

  end(): void {
    this.origins.end();
    this.#steps.end();
    this.#stopCounting?.();
    this.#http.describe();
    this.#messages.describe();
    this.#skipQueryHelpers();
    this.#placeInPackages();
    if (this.#last !== undefined) observe(this.#last, { awaiting: this.origins.awaiting().filter(({ node }) => !this.#down.has(node)) });
  }

  endless(): string | undefined {
    return this.#repeated.endless(this.origins.now);
  }

  scheduled(event: object): void {
    this.origins.scheduled(event);
    this.#steps.scheduled(event);
  }

  runs(event: { readonly at: Micros }): void {
    this.#command = undefined;
    this.#checked = [];
    this.origins.runs(event);
    this.onTurn?.(this.origins.turn);
  }

  enters(event: object, at: Micros): void {
    this.#steps.enters(event, at);
  }

  firesEarly(event: object, deadline: Micros): void {
    this.#steps.firesEarly(event, deadline);
  }

  delivers(): void {
    this.#steps.delivers();
  }

  receives(message: unknown): void {
    this.#steps.receives(message);
  }

  writes(connection: string, isServer: boolean, bytes: Uint8Array): void {
    this.#used.add(connection);
    this.origins.writes(connection, isServer, bytes);
  }

  delays(connection: string, isServer: boolean, bytes: Uint8Array): void {
    this.origins.delays(connection, isServer, bytes);
    if (!isServer) this.#http.delays(running()?.node, bytes);
  }

  sourceOfStep(kind: StepKind, cause: number): string | undefined {
    return this.origins.sourceOfStep(kind, cause);
  }

  closes(connection: string, isServer: boolean, peer: NodeId, error: unknown): void {
    const node = running()?.node;
    const last = this.#last;
    // Pools drop connections that they have never used.
    const isRoutine = (!isServer && !this.#used.has(connection)) || this.#http.isRoutineEnd(connection, isServer);
    if (node === undefined || last === undefined || isRoutine || this.#noted++ >= NOTES_MAX) return;
    const origin = this.origins.here();
    const frame = this.origins.inPackage?.[0];
    const source = frame === undefined ? origin?.line : lineOfFrame(frame);
    // Without either, Node or a server of this package has closed it.
    if (source === undefined && error === undefined) return;
    const text =
      error instanceof Error ? `${error.name}: ${messageWithCause(error)}` : error === undefined ? undefined : messageWithCause(error);
    observe(last, { closings: [...(last.observed?.closings ?? []), { at: this.origins.now, node, peer, error: text, source }] });
  }

  readsOutput(node: NodeId): void {
    if (this.#last !== undefined) observe(this.#last, { outputOf: node });
  }

  readsData(names: () => readonly string[]): void {
    if (this.#checked.push(names) > CHECKED_MAX) this.#checked.shift();
  }

  usesFile(node: NodeId, operation: string, path: string): void {
    const kind = FILE_NOTES[operation];
    const words = `${DISK_VERBS[operation]} ${path}`;
    const last = this.#notes.at(-1);
    // Files are read and written in parts.
    if (kind === undefined || (last?.words === words && last.node === node) || this.#noted >= NOTES_MAX) return;
    const origin = this.origins.here();
    // Packages read their own files, and a Redis host keeps its keys in one.
    if (origin === undefined || path.includes('node_modules/')) return;
    const source = origin.line ?? this.#lineInPackage(origin);
    if (source === undefined) return;
    const names = namesOfFile(node, operation, path);
    const access = kind === 'read' ? { reads: names } : { writes: names };
    this.#note({ at: this.origins.now, node, kind, operation, path, words, source, within: origin.request, ...access });
  }

  usedFile(node: NodeId, operation: string, path: string, outcome: string, mode?: string): void {
    this.#steps.usedFile(node, operation, path, outcome, mode);
  }

  usesKey(bytes: string, use: 'read' | 'write' | { readonly expiredMicros: Micros }): void {
    const key = Buffer.from(bytes, 'latin1').toString();
    if (use === 'read' && this.#command === undefined) return this.readsData(() => [`key ${key}`]);
    if (typeof use === 'string') return this.#command?.uses.uses(key, use === 'write');
    const [at, node] = [this.origins.now - use.expiredMicros, running()?.node ?? ''];
    this.#note({ at, node, kind: 'expiry', words: `the key ${key} expires`, writes: [`key ${key}`] });
  }

  ranCommand(words: readonly string[], reply: string, isInner: boolean, outcome?: Observed): void {
    if (isInner) return this.#command?.uses.ranInside(words);
    if (this.#command !== undefined) observe(this.#command.event, { ...this.#command.uses.ended(words, reply), ...outcome });
    this.#command = undefined;
  }

  record(event: TraceEvent): void {
    const { node, body } = event;
    [this.#last, this.#notes] = [event, []];
    this.#steps.after(event);
    if (FAILS.has(body.type) && this.#checked.length > 0)
      observe(event, { checked: this.#checked.toReversed().flatMap((names) => names()) });
    if (node === '' || body.type === 'deliver') return;
    if (body.type === 'send') return this.#recordSend(event);
    if (body.type === 'kill' || body.type === 'pause')
      observe(event, { awaiting: this.origins.awaiting().filter((one) => one.node === node) });
    this.#recordSource(event);
    // The code of a killed process goes on to its next `await`, so a start forgets once more.
    if (ENDS.has(body.type) || body.type === 'boot') this.origins.forget(node);
    if (ENDS.has(body.type)) this.#down.add(node);
    if (body.type === 'boot') this.#down.delete(node);
    if (body.type === 'request') this.#http.asks(event);
    if (body.type === 'answer' || body.type === 'request.failed') this.#http.ends(event);
  }

  /** For a service that is a package, while it handles a request. */
  #lineInPackage({ request }: Origin): string | undefined {
    const frame = this.origins.inPackage?.[0];
    return request === undefined || frame === undefined ? undefined : lineOfFrame(frame);
  }

  #recordSend(event: TraceEvent): void {
    const { datagram } = keptBeside(event.body);
    if (datagram !== undefined) {
      this.#messages.sends(event, datagram);
      const origin = this.origins.here();
      return this.#place(event, origin?.line, origin);
    }
    const write = 'port' in event.body ? this.origins.lastWrite : undefined;
    if (write === undefined) return;
    this.origins.sent.set(event.index, write);
    this.#http.sends(event, write);
    this.#messages.writes(event, write);
    this.#place(event, write.origin?.line, write.origin);
  }

  #recordSource(event: TraceEvent): void {
    const { node, body, index } = event;
    const { origins } = this;
    const kept = keptBeside(body);
    if (kept.observed !== undefined) observe(event, kept.observed());
    if (kept.interrupted !== undefined) observe(event, { interrupted: kept.interrupted });
    // The cause of a statement or a command is the write that brought it, or an earlier event that this write caused.
    const arrived = origins.sent.get(kept.sent ?? event.cause);
    if (arrived !== undefined) origins.sent.set(index, arrived);
    if (arrived !== undefined && body.type === 'handle') this.#messages.knows(arrived.connection);
    const stream = arrivingStream();
    const isHttp = origins.isParsingHttp || stream !== undefined;
    const isCommand = body.type === 'handle' && kept.observed === undefined && arrived !== undefined && !isHttp;
    if (isCommand) {
      this.#command = { event, uses: new RedisCommand() };
      // This stays if the server dies before it has a reply.
      observe(event, this.#command.uses.ended(String(Reflect.get(body, 'body')).split(' '), 'no reply'));
    }
    if (isCommand || kept.observed !== undefined) {
      const { line, callers = [] } = arrived?.origin ?? {};
      if (line !== undefined) this.#stated.set(event, { text: String(Reflect.get(body, 'body')), lines: [line, ...callers] });
      this.#notePackageCall(event, arrived?.inPackage);
      return this.#place(event, line, arrived?.origin);
    }
    const origin = WITHOUT_ORIGIN.has(body.type) ? undefined : origins.here();
    this.#place(event, kept.source ?? emittingLine(event) ?? (body.type === 'fault' ? undefined : origin?.line), origin);
    if (body.type === 'request') this.#notePackageCall(event, origins.inPackage);
    if (body.type !== 'handle') return;
    if (stream !== undefined) this.#http.handlesStream(event, arrived?.connection, stream);
    else if (arrived !== undefined && isHttp) this.#http.handles(event, arrived);
    origins.handles(node, index);
  }

  #skipQueryHelpers(): void {
    const lines = statingLines([...this.#stated.values()]);
    for (const [at, event] of [...this.#stated.keys()].entries()) this.#place(event, lines[at], undefined);
  }

  #notePackageCall(event: TraceEvent, frames: PackageFrames): void {
    if (frames === undefined) return;
    const text = event.observed?.request ?? String(Reflect.get(event.body, 'body'));
    this.#packageCalls.set(event, { text, lines: frames.map(lineOfFrame) });
  }

  /** The user's line stays, unless it only hands over to a package, as a route or a middleware does: then it stands for many lines there. */
  #placeInPackages(): void {
    const lines = tellingLines([...this.#packageCalls.values()]);
    const calls = [...this.#packageCalls.keys()].map((event, at) => ({ event, own: event.source, line: lines[at] }));
    const behind = new Map(calls.map(({ own }) => [own, new Set<string | undefined>()]));
    for (const { own, line } of calls) behind.get(own)?.add(line);
    for (const { event, own, line } of calls)
      if (own === undefined || (behind.get(own)?.size ?? 0) > LINES_OF_LIBRARY_CALL_MAX) this.#place(event, line, undefined);
  }

  #place(event: TraceEvent, line: string | undefined, origin: Origin | undefined): void {
    if (line !== undefined) event.source = line;
    if (origin?.request !== undefined) event.within = origin.request;
    if (origin !== undefined) this.onPlaced?.(event, origin);
  }

  #note(note: Note): void {
    if (this.#last === undefined || this.#noted++ >= NOTES_MAX) return;
    if (this.#notes.push(note) === 1) observe(this.#last, { notes: this.#notes });
  }
}

function recordPlainly(event: TraceEvent, find: typeof emittingLine): void {
  const { node, body } = event;
  const line = node === '' || body.type === 'deliver' || body.type === 'send' ? undefined : find(event);
  if (line !== undefined) event.source = line;
}

/** For a maintainer, the files of this package are their own code. */
function nameAsOwn(event: TraceEvent): void {
  if (event.source !== undefined) event.source = event.source.replace(/^kelpie-dst\//, '');
}

/** Options for one run. Only scenarios that run Node programs have a `Recording`. */
export function recordingOf(
  scenario: Described & Pick<Scenario, 'environment' | 'describeMessage'>,
  { events }: Pick<Catalogue, 'events'> = {},
  isBuiltIn = false,
  onRecorded?: TraceListener,
): Required<Pick<SimulateOptions, 'recorder'>> & Tracking & { readonly calls?: Recording } {
  const calls = scenario.environment === undefined ? undefined : new Recording(scenario.describeMessage);
  const find = isBuiltIn ? ownLine : emittingLine;
  const record = (event: TraceEvent): void => (calls === undefined ? recordPlainly(event, find) : calls.record(event));
  return {
    recorder: toEach([describerOf(scenario, events), record, ...(isBuiltIn ? [nameAsOwn] : []), ...(onRecorded ? [onRecorded] : [])]),
    ...(calls && { calls }),
  };
}
