/** A periodic job against a request. The outcome must be that of the request just before or just after this run of the job. */
import { z } from 'zod';
import { conflict, joined } from '../access.js';
import { Comparer } from '../judge/comparer.js';
import { groupedBy } from '../judge/paths.js';
import type { Message, Observation } from '../observation.js';
import { isWriter, type Profile } from '../profile.js';
import { outlasting } from '../service/client.js';
import type { Line } from '../service/line.js';
import { SHIFTS_MS_MAX, type Started, type TrialStage } from '../service/stage.js';
import { sleep } from '../service/waiting.js';
import { patternOf } from '../sources.js';
import { isToStore } from '../stores/lookup.js';
import { BASELINE_FIELDS, inTurn, TRIAL_FIELDS } from '../trial.js';
import { assessRace } from './concurrent/assess.js';
import { heldAt, holdPoints } from './concurrent/pairs.js';
import { watchForTimeout } from './concurrent/play.js';
import { sending } from './known-problem.js';
import { type PlannedTrial, type Planning, quoted, shownMessage } from './planned-trial.js';
import { remedyInStore } from './remedies.js';
import type { TrialKind } from './trial-kind.js';

/** Covers an hourly job. Polling ends the search sooner, since each round takes CPU time. */
const SEARCH_MS = 3_660_000;
const MESSAGES_MAX = 600;
const LOOK_EVERY_MS = 10_000;
/** Messages with less time between them belong to one run of a job. */
const PAUSE_MS = 150;
const MARGIN_MS = 50;
const HOLDS_MAX = 3;
/** Leaves time for a start that takes longer with another seed. */
const SLACK_MS = SHIFTS_MS_MAX + 2_000;

const JOB = z.strictObject({
  kind: z.literal('job'),
  ...TRIAL_FIELDS,
  ...BASELINE_FIELDS,
  /** When the job runs, since the trial began. Without it, the trial only watches for jobs. */
  tick: z.strictObject({ fromMs: z.number(), toMs: z.number(), text: z.string() }).optional(),
  requestMs: z.number().min(0).optional(),
  /** The request comes while the job is held before the message with this signature. Otherwise it comes before the job, or after it. */
  holdsJobAt: z.string().optional(),
  isAfter: z.literal(true).optional(),
  /** The request keeps this distance from the job, so that their order is the same with every seed. */
  slackMs: z.number().min(0).optional(),
});
type Job = z.infer<typeof JOB>;

interface Watched extends Observation {
  readonly ticks: readonly (readonly Message[])[];
  readonly watchedMs: number;
}

const WATCH: Job = { kind: 'job', before: [], sent: [], instances: 1, isBaseline: true };
const KIND = 'race with a periodic job';
const remedy =
  "Repeat the job's condition in its write (delete ... where id = $1 and expires_at < now()), or lock the rows in both the job and the request.";

const hasEffect = ({ isWrite, changesNothing }: Message): boolean => isWrite && changesNothing !== true;

async function watch({ tap, service }: TrialStage): Promise<Watched> {
  const previous = await service.state([]);
  const begunMs = tap.nowMs();
  const seen: { readonly message: Message; readonly atMs: number }[] = [];
  tap.onStep = (message) => void seen.push({ message, atMs: tap.nowMs() - begunMs });
  while (tap.nowMs() - begunMs < SEARCH_MS && seen.length < MESSAGES_MAX) await sleep(LOOK_EVERY_MS);

  const ticks: Message[][] = [];
  for (const [at, { message, atMs }] of seen.entries()) {
    if (atMs - (seen[at - 1]?.atMs ?? Number.NEGATIVE_INFINITY) > PAUSE_MS) ticks.push([]);
    ticks.at(-1)?.push({ ...message, atMs });
  }
  return { results: [], previous, state: await service.state([]), ticks, watchedMs: tap.nowMs() - begunMs };
}

function racesWith(profile: Profile, messages: readonly Message[], write: Message): readonly PlannedTrial<Job>[] {
  const tick = { fromMs: messages[0]?.atMs ?? 0, toMs: messages.at(-1)?.atMs ?? 0, text: write.text };
  const trial = { kind: 'job', ...sending(profile), tick, requestMs: Math.ceil(profile.result.durationMs) } as const;
  const job = { ...profile, ...joined(messages), touches: messages, usesCacheInMemory: false };
  const ofJob = [...new Set(holdPoints(job, profile).map(({ signature }) => signature))].slice(0, HOLDS_MAX);
  const ofRequest = holdPoints(profile, job).slice(0, HOLDS_MAX);
  return [
    ...ofJob.map((holdsJobAt) => ({ ...trial, holdsJobAt })),
    ...ofRequest.map((message) => ({ ...trial, sent: [{ name: profile.name, ...heldAt(message) }] })),
  ].map((one) => ({ trial: one, profiles: [profile] }));
}

async function plan(search: Planning): Promise<readonly PlannedTrial<Job>[]> {
  if (!search.profiles.some(({ touches }) => touches.some(isToStore))) return [];
  const watched = (await search.observe(WATCH)) as Watched | undefined;
  if (watched === undefined) search.notTried('periodic jobs, because the service fails when it runs for an hour without requests');
  if (watched === undefined || watched.ticks.length === 0) return [];
  // A heartbeat changes nothing that is compared.
  const changed = new Comparer(search.rules).differing(watched.previous ?? [], watched.state);
  const isWork = (message: Message): boolean => hasEffect(message) && changed.some((source) => message.writes.has(source));
  const byWrite = groupedBy(
    watched.ticks.filter((tick) => tick.some(isWork)),
    (tick) => tick.find(isWork)?.signature ?? '',
  );
  const minutes = Math.round(watched.watchedMs / 60_000);
  if (byWrite.size === 0)
    search.notTried(`periodic jobs, which changed no data within ${minutes} min; let 'setUp' create data that they work on`);
  else if (watched.watchedMs < SEARCH_MS) search.notTried(`periodic jobs that first change data after more than ${minutes} min`);

  return [...byWrite.values()].flatMap(([tick = []]) => {
    const meeting = search.profiles.filter((profile) => isWriter(profile) && conflict(profile, joined(tick)));
    return meeting.flatMap((profile) => racesWith(profile, tick, tick.find(isWork) as Message));
  });
}

async function play(trial: Job, stage: TrialStage): Promise<Observation> {
  const {
    tick,
    requestMs = 0,
    slackMs = 0,
    holdsJobAt,
    sent: [sent],
  } = trial;
  const { tap } = stage;
  await stage.open(trial);
  // The job is the subject here.
  const { habits } = tap;
  tap.habits = { ...habits, background: [], occasional: [] };
  if (tick === undefined) return watch(stage);

  const begunMs = tap.nowMs();
  const sleepUntil = (atMs: number): Promise<void> => sleep(Math.max(0, Math.ceil(begunMs + atMs - tap.nowMs())));
  await sleepUntil(tick.fromMs - requestMs - MARGIN_MS - slackMs);
  stage.emit({ type: 'races.watch', as: 'job' });
  const isHeld = holdsJobAt === undefined ? undefined : tap.holdFirst(({ signature }) => signature === holdsJobAt);
  if (isHeld !== undefined || trial.isAfter === true) await sleepUntil(tick.toMs + MARGIN_MS + slackMs);
  stage.hasMissed = isHeld?.() === false;
  tap.onStep = undefined;

  let isTimedOut: (() => boolean) | undefined;
  const act = (line: Line): void => {
    line.hold();
    isTimedOut = started && watchForTimeout(started);
  };
  const busyMs = tick.toMs - tick.fromMs + 3 * requestMs + 2 * slackMs;
  const started: Started | undefined = sent && stage.start(outlasting(busyMs, sent), sent.holdAt && { at: sent.holdAt, act });
  await sleepUntil(tick.toMs + requestMs + 2 * MARGIN_MS + slackMs);
  stage.hasMissed ||= sent?.holdAt !== undefined && !tap.isHit;
  const hasTimedOut = isTimedOut?.() === true;
  tap.release();
  tap.habits = habits;
  const outcome = await stage.outcomeOf(started === undefined ? [] : [await started.result]);
  return { ...outcome, ...(hasTimedOut && { hasTimedOut }) };
}

export const jobKind: TrialKind<Job> = {
  names: ['job'],
  option: 'job',
  schema: JOB,
  isRace: true,
  rounds: [{ rank: 46, plan }],
  needsOwnStart: () => true,
  play,

  baselines({ tick, requestMs, sent }) {
    const before: Job = { ...WATCH, tick, requestMs, sent: inTurn(sent).sent };
    const after: Job = { ...before, isAfter: true };
    // Usual baselines are repeated with other seeds. If their order then changed, the data of the race would look random.
    const usual = [before, after].map((one): Job => ({ ...one, slackMs: SLACK_MS }));
    return { usual, others: [before, after, { ...before, sent: [] }] };
  },

  labelOf({ sent: [sent], isAfter }: Job) {
    if (sent === undefined) return 'only the job';
    return isAfter === true ? `the job, then ${sent.name}` : `${sent.name}, then the job`;
  },

  assess: (_trial, observation, judge) => assessRace(observation, judge),
  diagnose({ trial, profiles }) {
    const culprit = profiles[0] as Profile;
    return {
      kind: KIND,
      culprit,
      scope: 'route',
      subject: patternOf(trial.tick?.text ?? ''),
      remedy: remedyInStore(KIND, culprit.result.messages) ?? remedy,
    };
  },

  describe(planned) {
    const {
      tick,
      holdsJobAt,
      sent: [sent],
    } = planned.trial;
    const when = `After ${Math.round((tick?.fromMs ?? 0) / 1_000)} s`;
    if (sent?.holdAt === undefined) return `${when}, a periodic job was held before ${quoted(holdsJobAt ?? '')} while ${sent?.name} ran`;
    return `${when}, ${sent.name} was held before ${shownMessage(planned, sent.holdAt)} while a periodic job ran ${quoted(tick?.text ?? '')}`;
  },
};
