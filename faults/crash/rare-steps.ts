/**
 * Kills, pauses or isolates servers directly before steps (`src/core/steps.ts`), and prefers steps that are rare in the run: the chance of a
 * step falls with how often its label has occurred at its line of the user's code. So heartbeats fade, while recovery and elections count as new. The case of the run gets
 * the faults that hit instead of this one.
 */
import type { Fault, StepChooser } from '../../src/core/fault.js';
import { POWER_LOSS } from '../../src/core/fault-effects.js';
import type { Micros, NodeId, Random } from '../../src/core/ports.js';
import type { Budget, CrashBehaviour } from '../../src/core/seams.js';
import { STEP_KINDS, type Step, type StepContext, type StepCounts, type StepKind } from '../../src/core/steps.js';
import { type Field, nodeNames, parameters, setting } from '../parameters.js';
import { Rotation } from '../rotation.js';
import { AT_ONCE_MICROS, EFFECT_OF_ACTION, faultOfAction, STEP_ACTIONS, type StepAction } from '../step-actions.js';

const SECOND: Micros = 1_000_000;

/** What a seed concentrates on. Faults of all kinds at once mostly keep each other from mattering. */
interface Style {
  readonly actions: readonly StepAction[];
  /** How many faults a run would get if they did not change its course. */
  readonly hits: readonly number[];
  /** One and a half times `hits` when left out. */
  readonly hitsMax?: number;
  /** Upper bounds for the length of an outage. */
  readonly longest: readonly Micros[];
  /** Factors for the chance of the steps that follow a fault. */
  readonly followUps: readonly number[];
  /** Faults end when the run is this many times as long as without them, in steps. This bounds its cost. */
  readonly stretch: number;
  /** Whether `Rotation` chooses the steps. */
  readonly rotates?: true;
  /** How many seeds have the style, compared with the others. */
  share(steps: StepCounts, servers: number): number;
}

/** A lease may be only a comparison of clocks, which no timer shows. Outages of up to this length outlast the usual ones. */
const LEASE_MICROS = 12 * SECOND;
const LONG_OUTAGES: readonly Micros[] = [...Array.from({ length: 9 }, () => LEASE_MICROS), 150 * SECOND];

const SHORT_OUTAGES: readonly Micros[] = [2 * SECOND];

const hasStorage = ({ rare }: StepCounts): boolean => rare.disk + rare.statement > 0;
/** Enough servers of one kind for a majority. */
const isCluster = ({ replicas }: StepCounts): boolean => replicas >= 3;

/** Crashes between two effects, and during recovery. */
const CRASHES: Style = {
  actions: ['kill', 'power-loss'],
  hits: [3, 5, 8],
  longest: SHORT_OUTAGES,
  followUps: [1, 1, 2, 4],
  stretch: 2.5,
  share: (steps) => (hasStorage(steps) ? 6 : 2),
};
/** A server wakes up after another one has taken over. */
const STALLS: Style = {
  actions: ['pause'],
  hits: [2, 3],
  longest: LONG_OUTAGES,
  followUps: [1],
  stretch: 2,
  share: (steps, servers) => (servers < 2 ? 1 : !hasStorage(steps) ? 7 : steps.replicas === 2 ? 4 : 2),
};
const OUTAGES: Style = { ...STALLS, actions: ['isolate', 'power-loss', 'kill'], followUps: [1, 4], share: () => 1 };
/** Several short faults in a row. */
const BURSTS: Style = {
  actions: ['power-loss', 'isolate'],
  hits: [4, 8],
  longest: SHORT_OUTAGES,
  followUps: [4, 16],
  stretch: 2,
  share: () => 1,
};
/** Consensus fails only when several faults meet in one of many elections. Long runs find more for their cost than short ones. */
const TURMOIL: Style = {
  ...BURSTS,
  hits: [8, 12],
  hitsMax: 60,
  followUps: [16],
  stretch: 15,
  share: (steps) => (isCluster(steps) ? 1 : 0),
};
const ROTATION: Style = {
  actions: ['isolate'],
  hits: [12],
  longest: [LEASE_MICROS],
  followUps: [1],
  stretch: 6,
  rotates: true,
  share: (steps) => (isCluster(steps) ? 1 : 0),
};
const ROTATION_WITH_CRASHES: Style = { ...ROTATION, actions: ['isolate', 'power-loss'] };
const STYLES: readonly Style[] = [CRASHES, STALLS, OUTAGES, BURSTS, TURMOIL, ROTATION, ROTATION_WITH_CRASHES];

/**
 * How well an action suits a kind of step. A crash matters most between two effects. A pause matters before a host acts on what it knew: a
 * pause before a message arrives is only a slow network.
 */
const WEIGHTS: Readonly<Record<StepKind, Readonly<Record<StepAction, number>>>> = {
  disk: { kill: 2, 'power-loss': 10, pause: 2, isolate: 4 },
  send: { kill: 4, 'power-loss': 2, pause: 8, isolate: 6 },
  receive: { kill: 2, 'power-loss': 1, pause: 1, isolate: 3 },
  timer: { kill: 1, 'power-loss': 1, pause: 6, isolate: 3 },
  statement: { kill: 1, 'power-loss': 1, pause: 1, isolate: 1 },
};
/** The weight of a step that gets a fault with a chance of 1 in `oneIn`. */
const WEIGHT_UNIT = 8;
const ONE_IN_MIN = 3;
/** For scenarios that do not count their steps. */
const UNKNOWN_STEPS: StepCounts = { all: 100_000, replicas: 3, rare: { send: 200, receive: 200, disk: 50, timer: 50, statement: 0 } };
/** A few retries do not make a short run expensive. */
const STEPS_MIN = 100;
/** At its first start a host has little to lose. */
const FIRST_START_RARITY = 4;
/** After a fault, this many steps are likelier by the parameter `followUp`. */
const FOLLOW_UP_STEPS = 6;
/** Shorter timers pace a program, and are no timeouts. */
const TIMEOUT_MICROS_MIN: Micros = 50_000;
const DISKS: readonly CrashBehaviour[] = ['lose', 'lose', 'lose-names', 'mixed'];

/** Separated by commas, because a list in the parameters of a fault names hosts. */
const actionList: Field<string> = {
  draw: () => STEP_ACTIONS.join(),
  shrink: () => [],
  check: (value) =>
    typeof value === 'string' && value.split(',').every((one) => STEP_ACTIONS.some((action) => action === one))
      ? undefined
      : `some of ${STEP_ACTIONS.join()}, separated by commas`,
};

const fields = parameters({
  nodes: nodeNames((_, budget) => budget.nodes),
  actions: actionList,
  rotates: setting(0, 1),
  oneIn: setting(1, 1_000_000),
  hitsMax: setting(1, 1_000),
  followUp: setting(1, 100),
  stepsMax: setting(1, 1_000_000_000),
  longestMicros: setting(1, 86_400 * SECOND),
});

export type RareStepsParams = ReturnType<typeof fields.draw>;

/** @param allowed at least one action. */
export function drawRareSteps(random: Random, budget: Budget, allowed: readonly StepAction[] = STEP_ACTIONS): RareStepsParams {
  const { steps = UNKNOWN_STEPS } = budget;
  const isAllowed = (action: StepAction): boolean => allowed.includes(action);
  const styles = STYLES.filter(({ actions, rotates }) => (rotates === true ? actions.every(isAllowed) : actions.some(isAllowed)));
  const shareOf = (one: Style): number => one.share(steps, budget.nodes.length);
  const style = random.fork('style').pick(styles.flatMap((one) => Array.from({ length: shareOf(one) }, () => one)));
  const actions = style.actions.filter(isAllowed);
  const hits = random.fork('hits').pick(style.hits);
  let weight = 0;
  for (const kind of STEP_KINDS) for (const action of actions) weight += WEIGHTS[kind][action] * steps.rare[kind];
  return {
    startMicros: 0,
    durationMicros: budget.chaosMicros,
    nodes: budget.nodes,
    actions: actions.join(),
    rotates: style.rotates === true ? 1 : 0,
    oneIn: style.rotates === true ? ONE_IN_MIN : Math.max(ONE_IN_MIN, Math.round(weight / WEIGHT_UNIT / hits)),
    hitsMax: style.hitsMax ?? hits + (hits >> 1),
    followUp: random.fork('follow-up').pick(style.followUps),
    stepsMax: Math.max(STEPS_MIN, Math.floor(style.stretch * steps.all)),
    longestMicros: random.fork('longest').pick(style.longest),
  };
}

/** Outlasts a timeout that the program has set, or else is about as long as the seed allows. */
function outageMicros(random: Random, timeouts: readonly Micros[], longestMicros: Micros): Micros {
  const blindMicros = Math.min(longestMicros, LEASE_MICROS);
  // Seeds that allow more than a usual lease are there for the long timeouts.
  const shortest = longestMicros > LEASE_MICROS ? LEASE_MICROS >> 1 : TIMEOUT_MICROS_MIN;
  const own = timeouts.filter((micros) => micros >= shortest && micros < longestMicros);
  const isBlind = own.length === 0 || (longestMicros <= LEASE_MICROS && random.chance(longestMicros === LEASE_MICROS ? 3 : 1, 4));
  return isBlind ? random.between(blindMicros >> 1, blindMicros) : Math.floor((random.pick(own) * random.between(110, 200)) / 100);
}

/** An operation that came from one line this often in a row is looked up only at every `SITE_CHECKED_ONE_IN`th step. */
const SITE_REPEATS = 4;
const SITE_CHECKED_ONE_IN = 32;
const SITE_LOOKUPS_MAX = 500;

/** Finds the sites of steps with few stack traces: one costs as much as ten steps. */
class Sites {
  readonly #latest = new Map<string, { site: string; repeats: number }>();
  #lookups = 0;

  of({ operation: { kind, verb, object }, site }: Step): string {
    if (site === undefined || (kind !== 'send' && kind !== 'disk')) return '';
    const key = `${verb} ${object}`;
    const latest = this.#latest.get(key) ?? { site: '', repeats: 0 };
    const isSettled = latest.repeats++ >= SITE_REPEATS && latest.repeats % SITE_CHECKED_ONE_IN !== 0;
    if (isSettled || ++this.#lookups > SITE_LOOKUPS_MAX) return latest.site;
    const now = site();
    this.#latest.set(key, now === latest.site ? latest : { site: now, repeats: 1 });
    return now;
  }
}

class Chooser {
  readonly #params: RareStepsParams;
  readonly #actions: readonly StepAction[];
  readonly #random: Random;
  readonly #context: StepContext;
  readonly #sites = new Sites();
  readonly #counts = new Map<string, number>();
  /** Of steps between the start of a process and its first message or timer. */
  readonly #startCounts = new Map<string, number>();
  /** By host: the last incarnation that is past its start. */
  readonly #started = new Map<NodeId, number>();
  readonly #isolatedUntil = new Map<NodeId, Micros>();
  #steps = 0;
  #hits = 0;
  #followUps = 0;

  constructor(params: RareStepsParams, random: Random, context: StepContext) {
    this.#params = params;
    this.#actions = params.actions.split(',') as StepAction[]; // `check` has passed
    this.#random = random;
    this.#context = context;
  }

  choose(step: Step): ReturnType<StepChooser> {
    const { nodes, oneIn, hitsMax, followUp, stepsMax, longestMicros } = this.#params;
    const { host, atMicros } = step;
    if (this.#hits >= hitsMax || !nodes.includes(host) || ++this.#steps > stepsMax) return undefined;
    const random = this.#random;
    const boosted = this.#followUps-- > 0 ? Math.max(ONE_IN_MIN, Math.floor(oneIn / followUp)) : oneIn;
    const action = this.#actionAt(step, random.int(WEIGHT_UNIT * boosted * this.#rarity(step)));
    if (action === undefined || this.#context.allows?.(EFFECT_OF_ACTION[action], host) === false) return undefined;
    if (action === 'isolate' ? (this.#isolatedUntil.get(host) ?? 0) > atMicros : !this.#context.mayFall(host)) return undefined;
    const restartsAtOnce = (action === 'kill' || action === 'power-loss') && random.chance(3, 4);
    const durationMicros = restartsAtOnce ? AT_ONCE_MICROS : outageMicros(random, this.#context.timeouts(), longestMicros);
    if (action === 'isolate') this.#isolatedUntil.set(host, atMicros + durationMicros);
    this.#hits++;
    this.#followUps = FOLLOW_UP_STEPS;
    return faultOfAction(host, { action, durationMicros, disk: random.pick(DISKS) });
  }

  /** Counts the step. Faults make a run longer and repeat its recovery, so a count weighs less after each of them. */
  #rarity(step: Step): number {
    const { host, operation, incarnation } = step;
    const name = step.step + this.#sites.of(step);
    if (operation.kind !== 'disk') this.#started.set(host, incarnation);
    const isStarting = this.#started.get(host) !== incarnation;
    const counts = isStarting ? this.#startCounts : this.#counts;
    const count = (counts.get(name) ?? 0) + 1;
    counts.set(name, count);
    if (isStarting) return incarnation === 1 ? FIRST_START_RARITY * count : count;
    return Math.ceil((2 * count) / (this.#hits + 2));
  }

  /** Each action owns as many of the lowest numbers as its weight. */
  #actionAt({ operation: { kind, object, verb } }: Step, drawn: number): StepAction | undefined {
    // Before a sync, most is at stake. A crash there can also lose what a crash before the writes would.
    const scaled = kind !== 'disk' ? drawn : verb.startsWith('sync') ? drawn >> 1 : drawn * 2;
    let bound = 0;
    for (const action of this.#actions) {
      // A late response is only a slow network too.
      const isLateResponse = action === 'pause' && kind === 'send' && object.startsWith('response');
      bound += WEIGHTS[isLateResponse ? 'receive' : kind][action];
      if (scaled < bound) return action;
    }
    return undefined;
  }
}

export const rareSteps: Fault<RareStepsParams> = {
  id: 'crash/rare-steps',
  summary: 'Servers are killed, paused or isolated directly before sends, writes and other rare steps',
  needs: ['process'],
  effects: ['partition', 'pause', ...POWER_LOSS],
  core: false,
  allowed: (budget) => budget.downMax > 0,
  ...fields,
  draw: (random, budget) => drawRareSteps(random, budget),
  chooseSteps(params, random, context) {
    const chooser =
      params.rotates === 1
        ? new Rotation(params, params.actions.includes('power-loss'), random, context)
        : new Chooser(params, random, context);
    return (step) => chooser.choose(step);
  },
};
