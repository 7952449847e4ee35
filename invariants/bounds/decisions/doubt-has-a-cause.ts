/**
 * Calls to other actors are not rolled back. So a failure is indeterminate if it interrupts code that has made some, but not if that code throws it.
 * The runtime names the reason of each indeterminate error, and the named thing must have happened to the request.
 */
import { type Checker, type Invariant, violationAt, type ViolationDetails } from '../../../src/core/invariant.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { type Doubt, DOUBTS, FORCED } from '../../../src/kelpie/events/doubt.js';
import { localKey } from '../../shared/event-keys.js';
import { ByTicket } from '../../shared/tickets.js';
import { type AnyBody, anyBodyOf } from '../../clients/programs/program-events.js';

/** An invocation ends with these only if its code throws them, or returns what is no JSON. */
const THROWN: ReadonlySet<string> = new Set(['invalid-argument', 'actor-error', 'not-found']);

/** `journals-are-kept`, `stalls-have-a-cause` and `errors-tell-the-truth` judge what these name. */
const JUDGED_ELSEWHERE: readonly Doubt[] = ['unfinished', 'stopping'];

/** The reasons that repeat the word of an actor's code, which may call an error of the runtime indeterminate. */
const OF_CODE: readonly Doubt[] = ['thrown', 'hook'];

/** What has happened to any copy of a request, or to `onActivate`. */
class Causes extends Set<Doubt> {
  /** Calls of clients and nodes under its id. Each has its own outcome. */
  senders = 0;
  /** The end of a run that had called another actor, and did not end by itself. */
  interruption: TraceEvent | undefined;
}

interface Run {
  readonly causes: Causes;
  hasCalled: boolean;
  /** Its latest rollback was forced by the simulation. */
  isForced?: boolean;
}

type BodyOf<Type> = Extract<AnyBody, { readonly type: Type }>;

class DoubtHasACauseChecker implements Checker {
  comparisons = 0;
  readonly #requests = new Map<string, Causes>();
  readonly #runs = new ByTicket<Run>();
  /** By process and actor, with and without the token: the run that has begun last, and that of `onActivate`. */
  readonly #latest = new Map<string, Run>();
  readonly #hooks = new Map<string, Run>();

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = anyBodyOf(event);
    if (body.type === 'request.answer') return this.#judgeNode(event, body);
    if (body.type === 'client.answer') return this.#judgeClient(event, body);
    this.#note(event, body);
    return undefined;
  }

  #causesOf(request: string): Causes {
    return this.#requests.getOrInsertComputed(request, () => new Causes(JUDGED_ELSEWHERE));
  }

  #note(event: TraceEvent, body: AnyBody): unknown {
    switch (body.type) {
      case 'client.invoke':
        return this.#causesOf(body.request).senders++;
      case 'program.send':
        return body.by === 'node' && body.call.requestId !== undefined && this.#causesOf(body.call.requestId).senders++;
      case 'forward.fail':
        return body.why === 'timeout' && this.#causesOf(body.request).add('unanswered');
      case 'request.duplicate':
        return body.how === 'joined' && this.#causesOf(body.request).add('joined');
      case 'invoke.suspected':
        return this.#causesOf(body.request).add('suspected');
      case 'activate.load': {
        const hook = { causes: new Causes(), hasCalled: false };
        this.#hooks.set(localKey(event, body.actor), hook);
        return this.#latest.set(localKey(event, body.actor), hook);
      }
      case 'invoke.start': {
        const run = this.#runs.get(event) ?? { causes: this.#causesOf(body.request), hasCalled: false };
        this.#runs.set(event, run);
        this.#latest.set(localKey(event, body.actor), run);
        this.#latest.set(localKey(event, body.actor, body.token), run);
        return noteOfRun(run, event, body);
      }
      case 'rollback':
      case 'commit.unknown':
        // The next activation may have begun meanwhile.
        return noteOfRun(this.#latest.get(localKey(event, body.actor, body.token)), event, body);
      case 'program.end':
        return noteOfRun(this.#latest.get(localKey(event, body.actor)), event, body);
      case 'call.start':
      case 'call.end':
      case 'record.start':
      case 'invoke.end':
        return noteOfRun(body.ticket === null ? this.#hooks.get(localKey(event, body.actor)) : this.#runs.get(event), event, body);
      default:
        return undefined;
    }
  }

  #judgeNode(event: TraceEvent, { actor, request, outcome, doubt }: BodyOf<'request.answer'>): ViolationDetails | undefined {
    if (doubt === undefined) return undefined;
    this.comparisons++;
    const causes = this.#causesOf(request);
    const hasHappened = doubt === 'hook' ? this.#hooks.get(localKey(event, actor))?.causes.has('interrupted') === true : causes.has(doubt);
    causes.add('reported');
    if (hasHappened || (OF_CODE.includes(doubt) && !THROWN.has(outcome))) return undefined;
    return violationAt(
      event,
      `${request} is indeterminate only if ${DOUBTS[doubt]}`,
      `'${outcome}' is reported as indeterminate without that`,
    );
  }

  #judgeClient(event: TraceEvent, { request, outcome, code, doubt }: BodyOf<'client.answer'>): ViolationDetails | undefined {
    if (outcome === 'ok') return undefined;
    this.comparisons++;
    const causes = this.#causesOf(request);
    if (doubt === 'reported' && !causes.has(doubt))
      return violationAt(
        event,
        `${request} has certainly failed, since no node has doubted that`,
        `'${code}' is reported as indeterminate`,
      );
    if (outcome === 'unknown' || causes.interruption === undefined || causes.senders !== 1) return undefined;
    const expected = `${request} is indeterminate, since it was interrupted after a call to another actor`;
    return violationAt(event, expected, `'${code}' is reported as certain`, undefined, [causes.interruption.index]);
  }
}

function noteOfRun(run: Run | undefined, event: TraceEvent, body: AnyBody): void {
  if (run === undefined) return;
  const { causes, hasCalled } = run;
  if (body.type === 'call.start') run.hasCalled ||= body.onlyReads !== true;
  if (body.type === 'rollback') run.isForced = body.reason === FORCED;
  if (body.type === 'commit.unknown') causes.add('commit');
  // The function of a record may have had an effect, however it ends.
  if (body.type === 'record.start' || (body.type === 'call.end' && body.outcome !== 'ok')) causes.add('thrown').add('interrupted');
  if (!hasCalled) return;
  const isStopped = body.type === 'invoke.end' && (body.outcome === 'ended' || body.codeRuns === true);
  const runsAgain = body.type === 'invoke.start' && body.tries > 1;
  if (isStopped || runsAgain) causes.add('interrupted');
  if (isStopped || (runsAgain && run.isForced !== true)) causes.interruption ??= event;
  // Code that returns has not rejected the call, so a failure after that is like one of its commit.
  if ((body.type === 'program.end' && !body.threw) || (body.type === 'invoke.end' && !THROWN.has(body.outcome))) causes.add('interrupted');
}

export const doubtHasACause: Invariant<AnyBody> = {
  id: 'doubt-has-a-cause',
  statement:
    'A call that is interrupted after it has called another actor is indeterminate, and the reason that an indeterminate error names has happened.',
  kind: 'always',
  eventTypes: [
    'client.invoke',
    'client.answer',
    'forward.fail',
    'activate.load',
    'request.duplicate',
    'request.answer',
    'invoke.start',
    'invoke.end',
    'invoke.suspected',
    'rollback',
    'commit.unknown',
    'call.start',
    'call.end',
    'program.send',
    'record.start',
    'program.end',
  ],
  start: () => new DoubtHasACauseChecker(),
};
