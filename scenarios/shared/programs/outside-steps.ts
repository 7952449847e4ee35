/** The steps by which a generated program gets values from outside its actor: records, the time and randomness. */
import { ERROR_CODES } from '../../../invariants/clients/programs/model.js';
import { LOSABLE_RECORD, type Source, type Step } from '../../../invariants/clients/programs/program.js';
import { build, shown, thrown } from '../../../invariants/clients/programs/values.js';
import type { Platform } from '../../../src/core/ports.js';
import type { Context } from '../../../src/kelpie/actor/define-actor.js';
import { KelpieError, type KelpieErrorCode } from '../../../src/kelpie/values/errors.js';
import type { OutsideWorld } from './outside-world.js';
import { PLAIN_INPUTS } from './plain-inputs.js';
import { report } from './send.js';

type AnyContext = Context<{ readonly items: readonly unknown[] } | undefined>;

interface Recorder {
  readonly platform: Pick<Platform, 'clock' | 'tracer'>;
  readonly world: OutsideWorld;
  readonly run: string;
  readonly repeats: number;
}

const LETTERS = ['a', 'b', 'c'];

/** More causes, and more text, than a journal keeps of an error. */
const CAUSES = 8;
const BODY_CHARACTERS = 6_000;

/** As a client of HTTP throws it, with credentials and with causes of every kind. */
function requestError(causes: number): Error {
  const cause = causes === 0 ? undefined : requestError(causes - 1);
  const error = new AggregateError([{ code: 'ECONNRESET' }], 'the request has failed', { cause });
  return Object.assign(error, { status: 502, password: 'correct-horse-battery', body: 'x'.repeat(BODY_CHARACTERS) });
}

export function errorOf(what: string): unknown {
  if (what === 'request') return requestError(CAUSES);
  if (what === 'string') return 'a string';
  return what === 'error' ? new TypeError('a bug in the actor') : new KelpieError(what as KelpieErrorCode, 'rejected by the actor');
}

const causeOf = ({ code, cause }: KelpieError): { readonly cause?: string } => (code === 'actor-error' ? { cause: String(cause) } : {});

export function take(source: Source, ctx: AnyContext, { failures, repeats }: Readonly<Record<'failures' | 'repeats', number>>): unknown {
  switch (source) {
    case 'time':
      return ctx.wallMicros();
    case 'int':
      return ctx.random.int(1_000);
    case 'between':
      return ctx.random.between(10, 99);
    case 'chance':
      return ctx.random.chance(1, 2);
    case 'pick':
      return ctx.random.pick(LETTERS);
    case 'shuffle':
      return ctx.random.shuffle(LETTERS).join('');
    case 'bytes':
      return [...ctx.random.bytes(2)];
    case 'fork':
      return ctx.random.fork('own').int(1_000);
    case 'state':
      return ctx.state?.items.length ?? null;
    case 'failures':
      return failures;
    case 'runs':
      return repeats;
    default:
      return PLAIN_INPUTS[source]();
  }
}

async function misuse(ctx: AnyContext, what: 'kv' | 'reminders' | 'call'): Promise<unknown> {
  if (what === 'kv') return ctx.kv.set('a', 'from a record');
  return what === 'reminders' ? ctx.reminders.cancel('r1') : ctx.call(ctx.self, 'echo', null);
}

/** Each execution of the function has a result of its own, so a second one shows. */
export async function record(step: Extract<Step, { readonly do: 'record' }>, ctx: AnyContext, recorder: Recorder): Promise<unknown> {
  const { platform, world, run, repeats } = recorder;
  const about = { actor: ctx.self.key, run };
  const throws = repeats < (step.runs ?? Number.POSITIVE_INFINITY) ? step.throws : undefined;
  const input = step.hasInput === true ? shown(build(step.value)) : undefined;
  const micros = (repeats === 0 ? step.firstMicros : undefined) ?? step.micros;
  const mayBeLost = world.losesResults && step.name === LOSABLE_RECORD;
  const work = async (_?: string, key?: string): Promise<unknown> => {
    const result = [world.nextName('w'), build(step.value)];
    const code = throws === undefined || ERROR_CODES.includes(throws) ? throws : 'actor-error';
    const failure = step.misuses !== undefined ? 'invalid-argument' : (code ?? (result[1] instanceof Map ? 'invalid-argument' : undefined));
    const seen = failure === undefined ? shown(result) : thrown(failure);
    const returns = mayBeLost ? {} : { returns: true as const };
    const details = throws === undefined || step.misuses !== undefined ? returns : causeOf(KelpieError.from(errorOf(throws)));
    report(platform.tracer, {
      type: 'program.work',
      ...about,
      seen,
      unsure: failure !== undefined,
      micros: micros ?? 0,
      ...details,
      ...(key !== undefined && { key }),
    });
    if (step.misuses !== undefined) await misuse(ctx, step.misuses).catch(() => undefined);
    // A repeat does not run the function, so this value must not take the place of one that the program takes.
    ctx.random.int(1_000);
    PLAIN_INPUTS['Math.random']();
    if (micros !== undefined) await platform.clock.sleep(micros);
    if (throws !== undefined) throw errorOf(throws);
    return result;
  };
  const ends = (seen: string, unsure: boolean, details = {}): void => {
    if (!ctx.signal.aborted) report(platform.tracer, { type: 'program.recorded', ...about, seen, unsure, ...details });
  };
  report(platform.tracer, { type: 'program.record', ...about, name: step.name, ...(input !== undefined && { input }) });
  try {
    const result = await (input === undefined ? ctx.record(step.name, work) : ctx.record(step.name, input, work));
    ends(shown(result), false);
    return result;
  } catch (error) {
    const failure = KelpieError.from(error);
    ends(thrown(failure.code), failure.unsure, causeOf(failure));
    throw error;
  }
}
