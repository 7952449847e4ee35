/** The trials of one run. Most runs play one. A warm run plays many in one started service, and restores its data between them. */
import { stripVTControlCharacters } from 'node:util';
import type { HostHandle } from '../../core/hosts.js';
import type { Step } from '../../core/steps.js';
import type { AppStep, Observation } from '../observation.js';
import type { Plan } from '../plan.js';
import { playerOf } from '../trials/lookup.js';
import type { TrialStage } from './stage.js';
import type { Tap } from './tap.js';

const OUTPUT_LINES_MAX = 20;
const LINES_READ_MAX = 400;

export interface Played {
  /** Undefined if the run has failed before the end of the trial. */
  readonly observation: Observation | undefined;
  readonly steps: readonly AppStep[];
  /** The messages that workers have sent meanwhile. */
  readonly workerSteps: readonly AppStep[];
  /** The last lines that the app has printed. */
  readonly output: readonly string[];
}

export const NOT_PLAYED: Played = { observation: undefined, steps: [], workerSteps: [], output: [] };

/** Without colors, and with only the top of each stack. */
function outputOf(apps: readonly HostHandle<number>[]): readonly string[] {
  const lines = apps.flatMap(({ logs }) => logs.slice(-LINES_READ_MAX)).map((line) => stripVTControlCharacters(line));
  const isDeepFrame = (at: number): boolean => [at, at - 1, at - 2].every((one) => /^\s+at /.test(lines[one] ?? ''));
  return lines.filter((_line, at) => !isDeepFrame(at)).slice(-OUTPUT_LINES_MAX);
}

/** @param sinceMicros when the app got the request */
function stepOf(
  { operation: { kind, peer, object }, host, step, occurrence, atMicros }: Step,
  tap: Tap,
  sinceMicros: number,
): AppStep | undefined {
  const common = { address: { host, step, occurrence }, atMs: (atMicros - sinceMicros) / 1_000 };
  if (kind === 'disk' || kind === 'timer') return { ...common, kind, object };
  if (kind !== 'send') return undefined;
  const message = tap.sending.find(({ isStep }) => isStep);
  const isRevocable = !tap.sending.some(({ commits }) => commits);
  if (message !== undefined) return { ...common, kind: 'message', object: message.signature, isRevocable };
  return peer === 'test' ? { ...common, kind: 'response', object } : undefined;
}

export class Playing {
  readonly stage: TrialStage;
  #observation: Observation | undefined;
  #steps: AppStep[] = [];
  #workerSteps: AppStep[] = [];
  #receivedMicros: number | undefined;

  constructor(stage: TrialStage) {
    this.stage = stage;
  }

  /** Of the last trial. */
  get played(): Played {
    const output = outputOf(this.stage.service.hosts.apps);
    return { observation: this.#observation, steps: this.#steps, workerSteps: this.#workerSteps, output };
  }

  async play({ trial, habits }: Plan): Promise<Observation> {
    this.stage.tap.habits = habits;
    this.#observation = undefined;
    this.#steps = [];
    this.#workerSteps = [];
    this.#receivedMicros = trial.sent.length === 0 ? 0 : undefined;
    this.#observation = await playerOf(trial).play(trial, this.stage);
    this.stage.isRacing = false;
    return this.#observation;
  }

  onStep(step: Step): void {
    const { tap, isRacing } = this.stage;
    const isApp = tap.apps[0] === step.host;
    if (!isRacing || !(isApp || tap.workers.has(step.host))) return;
    if (step.operation.kind === 'receive' && step.operation.peer === 'test') this.#receivedMicros ??= step.atMicros;
    const own = stepOf(step, tap, this.#receivedMicros ?? step.atMicros);
    if (own !== undefined && isApp) this.#steps.push(own);
    else if (own?.kind === 'message') this.#workerSteps.push(own);
  }
}
