/** Two instances start together, as in a deploy. Their migrations and seeding must leave what two starts in turn leave. */
import { z } from 'zod';
import { restarted } from '../../sim/hosts/restart-caveats.js';
import type { JsonValue } from '../../simulation-api/sim.js';
import { changesStore } from '../../wire/protocol.js';
import type { Fact } from '../facts.js';
import { FIRST_RANGE } from '../id-ranges.js';
import type { Message, Observation } from '../observation.js';
import type { Profile } from '../profile.js';
import type { TrialStage } from '../service/stage.js';
import { until } from '../service/waiting.js';
import { kindOf } from '../sources.js';
import { BASELINE_FIELDS, MESSAGE_NAME, type MessageName, nameOfMessage, TRIAL_FIELDS } from '../trial.js';
import { spread } from './concurrent/pairs.js';
import { diagnoseKnown, type KnownProblem } from './known-problem.js';
import { type PlannedTrial, type Planning, shownMessage } from './planned-trial.js';
import type { TrialKind } from './trial-kind.js';

/** The second instance waits for the held one if it sends nothing for so long, beyond its own pauses. */
const SILENCE_MS = 1_000;
/** A start with many messages takes seconds. */
const HOLDS_MAX = { short: 8, long: 2 };
const SHORT_START_MESSAGES = 100;
const WATCH_MS = 60_000;

const START = z.strictObject({
  kind: z.literal('start'),
  ...TRIAL_FIELDS,
  ...BASELINE_FIELDS,
  holdAt: MESSAGE_NAME.optional(),
  /** The longest time for which a start sends nothing on its way to that message. */
  pauseMs: z.number().min(0).optional(),
});
type Start = z.infer<typeof START>;

interface Starts extends Observation {
  /** Those of the instance that has started first. */
  readonly messages: readonly Message[];
  readonly hasCrashed: boolean;
  readonly isUp: boolean;
  readonly idPaths: readonly string[];
}

const remedy =
  'Take a lock, such as pg_advisory_lock, before reading what is applied, and keep it until the last write. Or migrate and seed in a step of the deploy.';
const common = { label: 'started together', remedy } as const;
const PROBLEMS = {
  state: { ...common, level: 'error', kind: 'race at startup', id: 'state', says: 'left a state that two starts in turn do not leave' },
  down: { ...common, level: 'error', kind: 'blocked startup', id: 'down', says: 'did not both come up, even after restarts' },
  crash: {
    ...common,
    level: 'warning',
    kind: 'crash at startup',
    id: 'crash',
    says: 'came up only after one had crashed and was restarted',
  },
} as const satisfies Record<string, KnownProblem>;

const IN_TURN: Start = { kind: 'start', before: [], sent: [], instances: 2, isBaseline: true };

function holdBefore(held: Message, messages: readonly Message[]): Start {
  const earlier = messages.slice(0, messages.indexOf(held) + 1);
  const pausesMs = earlier.map(({ atMs }, at) => atMs - (earlier[at - 1]?.atMs ?? 0));
  return { ...IN_TURN, isBaseline: undefined, holdAt: nameOfMessage(held), pauseMs: Math.ceil(Math.max(...pausesMs)) };
}

/** It does not matter which instance has done the work, so both get one name. */
function withOneName([source, value, traits]: Fact, [first = '', second = '']: readonly string[]): Fact {
  return [source, JSON.parse(JSON.stringify(value).replaceAll(second, first)) as JsonValue, { ...traits }];
}

async function plan(search: Planning): Promise<readonly PlannedTrial<Start>[]> {
  if (search.instances === 1 || !search.survey.writesAtStart) return [];
  const inTurn = (await search.observe(IN_TURN)) as Starts | undefined;
  if (inTurn?.isUp !== true || inTurn.hasCrashed) {
    search.notTried('two instances that start together, because they do not start in turn');
    return [];
  }
  const { messages } = inTurn;
  // Without a hold before the commit, the second instance would never meet uncommitted work.
  const writes = messages.filter(
    (message) =>
      message.isStep && message.occurrence === 1 && (changesStore(message) || (message.commits && message.transaction === 'end')),
  );
  const ofData = writes.filter(({ changesSchema }) => changesSchema !== true);
  const max = messages.length > SHORT_START_MESSAGES ? HOLDS_MAX.long : HOLDS_MAX.short;
  const holds = new Set([...writes.slice(0, 1), ...spread(ofData, max - 1)]);
  if (holds.size < ofData.length) search.notTried(`holds before ${writes.length - holds.size} of the ${writes.length} writes of the start`);
  const profiles = [
    {
      ...(search.profiles[0] as Profile),
      name: 'start',
      route: '(start)',
      result: { name: 'start', status: 0, body: '', durationMs: 0, messages },
    },
  ];
  return [...holds].map((message) => ({ trial: holdBefore(message, messages), profiles }));
}

async function play({ holdAt, pauseMs = 0 }: Start, stage: TrialStage): Promise<Starts> {
  const { tap, service } = stage;
  const startApp = (): Promise<boolean> =>
    service.hosts.startApp().then(
      () => true,
      () => false,
    );
  service.hosts.isSupervised = true;
  await service.hosts.startOthers();
  stage.emit({ type: 'races.watch' });

  const seen = tap.begin(holdAt && { at: holdAt, act: (line) => line.hold() });
  const first = startApp();
  if (holdAt === undefined) await first.then(() => service.settle());
  else await until(() => tap.isHit, WATCH_MS);
  stage.hasMissed = holdAt !== undefined && !tap.isHit;
  const messages = [...seen];

  const second = startApp();
  await service.settle(SILENCE_MS + pauseMs);
  tap.release();
  const areUp = await Promise.all([first, second]);
  await service.settle();

  await service.untilUnused();
  for (const store of service.stores) store.prepare?.(tap.habits, FIRST_RANGE);
  const { state } = await stage.outcomeOf([], []);
  return {
    results: [],
    state: state.filter(([source]) => kindOf(source) === 'stored').map((fact) => withOneName(fact, tap.apps)),
    messages,
    hasCrashed: tap.apps.some((app) => (tap.incarnations.get(app) ?? 1) > 1),
    ownCaveats: tap.apps.map((app) => restarted(app).id),
    isUp: !areUp.includes(false),
    idPaths: service.stores.flatMap((store) => store.idPaths?.() ?? []),
  };
}

export const startKind: TrialKind<Start> = {
  names: ['start'],
  option: 'start',
  schema: START,
  isRace: true,
  rounds: [{ rank: 47, plan }],
  needsOwnStart: () => true,
  needsSetup: true,
  play,
  baselines: () => ({ usual: [IN_TURN], others: [] }),
  labelOf: () => 'started in turn',

  assess(_trial, outcome: Starts, judge) {
    const objection = { outcome, expected: judge.baselines };
    if (!outcome.isUp) return { objection: { ...objection, problem: PROBLEMS.down }, excuses: [] };
    const match = judge.findMatch([], outcome.state, { idPaths: outcome.idPaths });
    if (match === undefined) return { objection: { ...objection, problem: PROBLEMS.state }, excuses: [] };
    return outcome.hasCrashed ? { ...match, objection: { ...objection, problem: PROBLEMS.crash } } : match;
  },

  diagnose: diagnoseKnown,
  describe: (planned) =>
    `The start of one instance was held before ${shownMessage(planned, planned.trial.holdAt as MessageName)} while a second instance started`,
};
