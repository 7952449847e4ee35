/** Runs a generated module in TLC, and reads what it has printed about each instance. */
import { ModelCheckError } from '../model-checkers/model-check-error.js';
import { DEFAULT_BOUNDS } from '../model-checkers/model-checker.js';
import { errorOf, tlcOutput, type TlcPlace } from '../model-checkers/tlc.js';
import { INITIAL_STATES_CODES, messageOf, oneLine, TLC_CODE, type TlcOutput } from '../model-checkers/tlc-output.js';
import { type FollowModule, MARK } from './follow-module.js';

export interface Tlc {
  readonly place: TlcPlace;
  readonly signal?: AbortSignal | undefined;
}

export interface Printed {
  /** From 0. */
  readonly instance: number;
  readonly what: string;
  /** The rest of the tuple. */
  readonly rest: string;
}

export interface ModuleResult {
  readonly printed: readonly Printed[];
  /** Why TLC has stopped early. `step` is the one that it cannot evaluate, if it names one. */
  readonly error?: { readonly text: string; readonly step?: { readonly instance: number; readonly at: number } };
}

/** Beside the usual bound. A step takes less than a tenth of it. */
const SECONDS_PER_CHARACTER = 0.000_5;
const ERROR_LENGTH_MAX = 400;

/** TLC breaks a long value into indented lines. */
const LINE = new RegExp(String.raw`^<<\s*"${MARK}",\s*(\d+),\s*"(\w+)",?((?:.*\n )*.*)>>$`, 'gm');

/** Rejects with ModelCheckError if TLC runs out of time, or fails before the first step. */
export async function runModule(module: FollowModule, { place, signal }: Tlc): Promise<ModuleResult> {
  const { model, prefix } = module;
  const seconds = DEFAULT_BOUNDS.seconds + Math.floor(model.source.length * SECONDS_PER_CHARACTER);
  let output: TlcOutput;
  try {
    output = await tlcOutput(place, model, { bounds: { ...DEFAULT_BOUNDS, seconds }, ...(signal && { signal }) });
  } catch (error) {
    if (error instanceof ModelCheckError && error.code === 'killed') return { printed: [], error: { text: error.message } };
    throw error;
  }
  const printed = [...output.loose.matchAll(LINE)].map(([, run, what = '', rest = '']) => ({
    instance: Number(run) - 1,
    what,
    rest: oneLine(rest),
  }));
  if (messageOf(output, TLC_CODE.success) !== undefined) return { printed };
  const last = output.messages.findLast(({ code }) => code === TLC_CODE.state)?.text ?? '';
  const [run, at] = ['run', 'at'].map((name) => new RegExp(String.raw`^/\\ ${prefix}${name} = (\d+)$`, 'm').exec(last)?.[1]);
  const failure = errorOf(output, { ...model, module: model.others?.[0]?.module ?? '' });
  const text = errorText(output);
  // After an overflow, TLC shows no states. Its progress, if it prints that, ends where it was.
  const traced = run === undefined ? undefined : { instance: Number(run) - 1, rest: at };
  const where = traced ?? (failure.code === 'evaluation' ? printed.findLast(({ what }) => what === 'at') : undefined);
  if (where !== undefined)
    return { printed, error: { text, step: { instance: where.instance, at: module.stepsBefore(where.instance, Number(where.rest)) } } };
  if (failure.code === 'memory-bound' || output.messages.some(({ code }) => INITIAL_STATES_CODES.includes(code)))
    return { printed, error: { text: `TLC has stopped: ${text}` } };
  if (failure.code !== 'evaluation') throw failure;
  throw new ModelCheckError('evaluation', `${model.configName}: ${text}; 'spec check' must be able to evaluate the spec`);
}

/** The first message says what is wrong. The later ones list states and positions. */
function errorText({ messages }: TlcOutput): string {
  const text = messages.find(({ isError }) => isError)?.text ?? 'it gave no reason';
  return oneLine(text.replace(/^[\s\S]*?The exception was a \S+\s*:?|\sat tlc2\.[\s\S]*/g, '')).slice(0, ERROR_LENGTH_MAX);
}
