/** The trials of one run. Most runs play one. A warm run plays many in one started service, and restores its data between them. */
import { stripVTControlCharacters } from 'node:util';
import type { HostHandle } from '../../core/hosts.js';
import type { Step } from '../../core/steps.js';
import type { AppStep, Message, Observation } from '../observation.js';
import type { Plan } from '../plan.js';
import { RuleWatch } from '../rules/rule-watch.js';
import { playerOf } from '../trials/lookup.js';
import type { TrialStage } from './stage.js';
import type { Tap } from './tap.js';

const OUTPUT_LINES_MAX = 20;
const LINES_READ_MAX = 400;

export interface Played {
  /** Undefined if the run has failed before the end of the trial. */
  readonly observation: Observation | undefined;
  /** Whether the app has not sent a message at which the trial was to hold or interrupt it. */
  readonly hasMissed: boolean;
  readonly steps: readonly AppStep[];
  /** The messages that workers have sent meanwhile. */
  readonly workerSteps: readonly AppStep[];
  readonly workerMessages: readonly Message[];
  /** The last lines that the app has printed. */
  readonly output: readonly string[];
}

export const NOT_PLAYED: Played = { observation: undefined, hasMissed: false, steps: [], workerSteps: [], workerMessages: [], output: [] };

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
  if (message !== undefined) return { ...common, kind: 'message', object: message.signature };
  return peer === 'test' ? { ...common, kind: 'response', object } : undefined;
}

/** A step with the messages that it has sent. Only their replies say for sure whether they have committed. */
interface Taken {
  readonly step: AppStep;
  readonly sent: readonly Message[];
}

const withRevocability = ({ step, sent }: Taken): AppStep =>
  step.kind === 'message' ? { ...step, isRevocable: !sent.some(({ commits }) => commits) } : step;

export class Playing {
  readonly stage: TrialStage;
  #observation: Observation | undefined;
  #steps: Taken[] = [];
  #workerSteps: Taken[] = [];
  #receivedMicros: number | undefined;

  constructor(stage: TrialStage) {
    this.stage = stage;
  }

  /** Of the last trial. */
  get played(): Played {
    const output = outputOf(this.stage.service.hosts.apps);
    return {
      observation: this.#observation,
      hasMissed: this.stage.hasMissed,
      steps: this.#steps.map(withRevocability),
      workerSteps: this.#workerSteps.map(withRevocability),
      workerMessages: this.#workerSteps.flatMap(({ step, sent }) => sent.map((message) => ({ ...message, atMs: step.atMs }))),
      output,
    };
  }

  async play({ trial, habits }: Plan): Promise<Observation> {
    this.stage.tap.habits = habits;
    this.stage.settlesMs = trial.settlesMs;
    this.#observation = undefined;
    this.#steps = [];
    this.#workerSteps = [];
    this.#receivedMicros = trial.sent.length === 0 ? 0 : undefined;
    const hasRules = trial.rule !== undefined || Object.keys(this.stage.service.definition.rules ?? {}).length > 0;
    const rules = hasRules ? new RuleWatch(this.stage, trial) : undefined;
    this.stage.rules = rules;
    const { hosts } = this.stage.service;
    const { shortages } = hosts;
    const played = await playerOf(trial).play(trial, this.stage);
    const observation = hosts.shortages > shortages ? { ...played, hasFilledDisk: true as const } : played;
    this.stage.isRacing = false;
    this.#observation = rules === undefined ? observation : { ...observation, rules: await rules.end() };
    return this.#observation;
  }

  onStep(step: Step): void {
    const { tap, isRacing } = this.stage;
    const isApp = tap.apps[0] === step.host;
    if (!isRacing || !(isApp || tap.workers.has(step.host))) return;
    if (step.operation.kind === 'receive' && step.operation.peer === 'test') this.#receivedMicros ??= step.atMicros;
    const own = stepOf(step, tap, this.#receivedMicros ?? step.atMicros);
    if (own !== undefined && isApp) this.#steps.push({ step: own, sent: tap.sending });
    else if (own?.kind === 'message') this.#workerSteps.push({ step: own, sent: tap.sending });
  }
}
