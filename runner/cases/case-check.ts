/**
 * Checks a case that was read from a file, before it runs. The file may have been edited, or written by another version of this project.
 * Sizes may be smaller than a seed draws them, because shrinking reduces them.
 */
import type { Fault } from '../../src/core/fault.js';
import type { Scenario } from '../../src/core/scenario.js';
import type { Case, FaultDraw } from '../../src/core/run.js';
import { find } from './catalogue.js';
import { nearest } from '../../src/core/nearest.js';
import { whyNotOffered } from './draw.js';
import { wrongInWorkload } from './workload-check.js';
import { UsageError } from '../../src/core/usage-error.js';
import type { Catalogue } from '../../src/core/catalogue.js';
import { ANY_POINT } from '../../src/sim/injection/buggify-points.js';

/** The scenario of the case. Throws UsageError, which names the part that is wrong, when the catalogue cannot run the case. */
export function checkCase(run: Case, { scenarios, faults, bugs }: Pick<Catalogue, 'scenarios' | 'faults' | 'bugs'>): Scenario {
  const scenario = find('scenario', scenarios, run.scenario);
  if (run.bug !== undefined) find('bug', bugs, run.bug);
  checkParts(run, scenario, faults);
  return scenario;
}

/** Why `checkCase` would refuse a case of this scenario; undefined if it would not. */
export function whyRefused(run: Case, scenario: Scenario, faults: readonly Fault[]): string | undefined {
  try {
    checkParts(run, scenario, faults);
    return undefined;
  } catch (error) {
    if (error instanceof UsageError) return error.message;
    throw error;
  }
}

function checkParts(run: Case, scenario: Scenario, faults: readonly Fault[]): void {
  const labels = new Set<string>();
  for (const draw of run.faults) {
    const wrong = whyNotInCase(draw, find('fault', faults, draw.id), run, scenario);
    if (wrong !== undefined) throw new UsageError(wrong);
    if (labels.has(draw.label))
      throw new UsageError(
        `two faults of the case have the label '${draw.label}', and each needs a label of its own for its random stream`,
      );
    labels.add(draw.label);
  }
  for (const [name, value] of Object.entries(run.knobs)) {
    const range = own(scenario.knobs, name);
    if (range === undefined) throw new UsageError(`the case sets ${unknown('knob', name, scenario, scenario.knobs)}`);
    if (!Number.isSafeInteger(value) || value < range.min || value > range.max) {
      throw new UsageError(`the case sets knob '${name}' to ${value}, and it must be an integer from ${range.min} to ${range.max}`);
    }
  }
  for (const point of Object.keys(run.choices ?? {})) {
    if ((own(scenario.buggify, point) ?? own(scenario.buggify, ANY_POINT)) === undefined) {
      throw new UsageError(`the case enables ${unknown('buggify point', point, scenario, scenario.buggify)}`);
    }
  }
  const wrong = wrongInWorkload(run, scenario);
  if (wrong !== undefined) throw new UsageError(wrong);
}

/**
 * The number of an episode. For a companion fault: the label of the fault that it belongs to, a dot and a number. From the second round on,
 * the round and a dash come before the episode.
 */
const EPISODE = /^(?:[a-z0-9/-]{1,100}#(?:[1-9]\d{0,2}-)?[1-9]\d{0,8}\.|[1-9]\d{0,2}-)?[1-9]\d{0,8}$/;

function whyNotInCase({ id, label, params, before }: FaultDraw, fault: Fault, run: Case, scenario: Scenario): string | undefined {
  if (!label.startsWith(`${id}#`) || !EPISODE.test(label.slice(id.length + 1))) {
    return `fault '${id}' has the label '${label}', and it must be '${id}#' with the number of its episode, such as '${id}#1'`;
  }
  const wrong = fault.check(params);
  if (wrong !== undefined) return `the parameters of fault '${label}' are wrong: ${wrong}`;
  // `simulation` only keeps seeds of other scenarios from generating a fault. Another fault may still place it at a step.
  const needs = before === undefined ? fault.needs : fault.needs.filter((need) => need !== 'simulation');
  return whyNotOffered({ ...fault, needs }, scenario, run.profile);
}

const own = <T>(record: Readonly<Record<string, T>> | undefined, name: string): T | undefined =>
  record !== undefined && Object.hasOwn(record, name) ? record[name] : undefined;

function unknown(kind: string, name: string, scenario: Scenario, known: Readonly<Record<string, unknown>> = {}): string {
  const near = nearest(name, Object.keys(known));
  return `${kind} '${name}', which scenario '${scenario.id}' does not have${near === '' ? '' : `; did you mean ${near}?`}`;
}
