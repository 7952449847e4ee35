/**
 * Providers deliver webhooks early, twice and out of order, and the final state must be that of an undisturbed delivery. A webhook is a request
 * from another host to the app, or one of the `events` of the description.
 */
import { z } from 'zod';
import { NAMES } from '../habits.js';
import type { Match } from '../judge/judge.js';
import { isAccepted, statusOf } from '../judge/statuses.js';
import type { Observation, Outcome, Result } from '../observation.js';
import { isWriter, type Profile } from '../profile.js';
import type { TrialStage } from '../service/stage.js';
import { sleep } from '../service/waiting.js';
import type { Call } from '../stores/calls/calls.js';
import { inTurn, type Sent, type Serial, serialOf, TRIAL_FIELDS } from '../trial.js';
import { heldAt } from './concurrent/pairs.js';
import { aimOf } from './concurrent/play.js';
import { diagnoseKnown, type KnownProblem, sending } from './known-problem.js';
import { type PlannedTrial, type Planning, shownMessage } from './planned-trial.js';
import type { TrialKind } from './trial-kind.js';

/** A longer hold may reach a timeout of the app. */
const EARLY_MS_MAX = 4_000;
const HANDLING_MS = 300;

const WEBHOOK = z.strictObject({
  kind: z.literal('webhook'),
  ...TRIAL_FIELDS,
  delivery: z.literal(['early', 'twice', 'twice at once', 'late']),
  /** Of a webhook from another host: its place among those that the request causes, and when the next thing that matters happens. */
  callback: z.strictObject({ nth: z.int().min(0), route: z.string(), waitMs: z.number().min(0) }).optional(),
  /** Otherwise `sent` are events, and this is the order in which they happened. */
  events: NAMES.optional(),
});
type Webhook = z.infer<typeof WEBHOOK>;
type Callback = NonNullable<Outcome['callbacks']>[number];

const says = 'left a state that an undisturbed delivery does not leave';
const REPEATED = {
  level: 'error',
  kind: 'webhook applied twice',
  id: 'repeated',
  says,
  label: 'delivered twice',
  remedy: "Store the event's id under a unique index, in the same transaction as its work, and do nothing if it is there already.",
} as const;
const PROBLEMS: Readonly<Record<Webhook['delivery'], KnownProblem>> = {
  early: {
    level: 'error',
    kind: 'early webhook',
    id: 'early',
    says,
    label: 'delivered early',
    remedy:
      'Commit what the webhook looks for before the call, and never overwrite its result afterwards. If the provider delivers a rejected webhook again, you can also respond to an unknown one with an error.',
  },
  twice: REPEATED,
  'twice at once': REPEATED,
  late: {
    level: 'error',
    kind: 'webhook out of order',
    id: 'late',
    says,
    label: 'out of order',
    remedy:
      'Apply an event only if it is newer than what is stored (update ... where version < $1), or fetch the current state from the provider.',
  },
};

const EXTRA_ENTRY: KnownProblem = {
  ...REPEATED,
  level: 'warning',
  kind: 'entry for each delivery',
  id: 'extra-entry',
  says: 'left one more entry than an undisturbed delivery, in data that no request reads',
  isDeclarable: true,
};

/** Holds at the reply to the first call and at each later step, which may follow the response. */
function holdsUntil({ route, atMs }: Callback, { name, result }: Profile, search: Planning): readonly Sent[] {
  const steps = result.messages.filter((message) => message.isStep && message.atMs < Math.max(result.durationMs, atMs));
  const cause = steps.findIndex(({ protocol }) => protocol === 'call');
  if (cause !== -1 && atMs <= EARLY_MS_MAX)
    return steps.slice(cause).map((step, at): Sent => ({ name, ...heldAt(step), ...(at === 0 && { holdsReply: true }) }));
  const why = cause === -1 ? `${name} does not call its sender itself` : `its fake takes more than ${EARLY_MS_MAX / 1_000} s to send it`;
  search.notTried(`an early webhook ${route}, because ${why}`);
  return [];
}

async function ofCallbacks(profile: Profile, search: Planning): Promise<readonly PlannedTrial<Webhook>[]> {
  const { callbacks = [] } = (await search.observe(serialOf([profile.name]))) ?? {};
  const trials = callbacks.flatMap(({ route, atMs }, nth): readonly Webhook[] => {
    const trial = { kind: 'webhook', ...sending(profile), callback: { nth, route, waitMs: atMs + HANDLING_MS } } as const;
    const holds = nth === 0 ? holdsUntil({ route, atMs }, profile, search) : [];
    const next = callbacks.slice(nth + 1, nth + 2);
    return [
      ...holds.map((held) => ({ ...trial, delivery: 'early', sent: [held] }) as const),
      ...next.map((one) => ({ ...trial, delivery: 'late', callback: { nth, route, waitMs: one.atMs + HANDLING_MS } }) as const),
      { ...trial, delivery: 'twice' },
      { ...trial, delivery: 'twice at once' },
    ];
  });
  return trials.map((trial) => ({ trial, profiles: [profile] }));
}

/** Each event comes twice, after its successor, and again at the end. */
async function ofEvents(events: readonly string[], search: Planning): Promise<readonly PlannedTrial<Webhook>[]> {
  const profileOf = (name: string | undefined): Profile | undefined => search.profiles.find((one) => one.name === name);
  const first = profileOf(events[0]);
  if (first === undefined) return [];
  const rejected = (await search.observe(serialOf(events)))?.results.find((result) => !isAccepted(result));
  if (rejected !== undefined) {
    search.notTried(`the events ${events.join(', ')}, because ${rejected.name} gets ${statusOf(rejected)} in that order`);
    return [];
  }
  // An event that needs an earlier one has no profile of its own.
  const profiles = events.map((name): Profile => profileOf(name) ?? { ...first, name });
  const deliver = (delivery: Webhook['delivery'], order: readonly string[], profile: Profile): PlannedTrial<Webhook> => ({
    trial: { ...serialOf(order), kind: 'webhook', delivery, events },
    profiles: [profile],
  });
  return profiles.flatMap((profile, at) => {
    const { name } = profile;
    const late = at === events.length - 1 ? [] : [events.toSpliced(at, 1).toSpliced(at + 1, 0, name), [...events, name]];
    return [deliver('twice', events.toSpliced(at, 0, name), profile), ...late.map((order) => deliver('late', order, profile))];
  });
}

async function plan(search: Planning): Promise<readonly PlannedTrial<Webhook>[]> {
  const caused = await Promise.all(search.profiles.filter(isWriter).map((profile) => ofCallbacks(profile, search)));
  const declared = await Promise.all(search.survey.options.events.map((events) => ofEvents(events, search)));
  return [...caused, ...declared].flat();
}

async function deliverEvents({ sent }: Webhook, stage: TrialStage): Promise<Observation> {
  const results: Result[] = [];
  for (const event of sent) {
    results.push(await stage.start(event).result);
    await stage.service.settle();
  }
  for (const { name } of results.filter((result) => !isAccepted(result))) {
    await stage.redeliver(name, async () => {
      const result = await stage.retry({ name });
      results.push(result);
      return result;
    });
  }
  return stage.outcomeOf(results);
}

/** One copy is held before its first write, while the other one runs. */
async function deliverAtOnce({ tap, service }: TrialStage, callback: Call): Promise<void> {
  tap.holdFirst(({ isWrite }) => isWrite);
  for (let copy = 0; copy < 2; copy++) {
    void service.deliver(callback);
    await sleep(HANDLING_MS);
  }
  tap.onStep = undefined;
}

async function play(trial: Webhook, stage: TrialStage): Promise<Observation> {
  await stage.open(trial);
  const { delivery, callback } = trial;
  if (callback === undefined) return deliverEvents(trial, stage);
  const { tap, service } = stage;
  const sent = trial.sent[0] as Sent;
  if (delivery === 'late' || delivery === 'twice at once') tap.callbacks.hold(callback.nth);
  const started = stage.start(sent, aimOf(sent));
  await sleep(Math.ceil(callback.waitMs));

  if (delivery === 'twice') await service.settle();
  const call = tap.callbacks.all()[callback.nth];
  stage.hasMissed = call === undefined;
  if (call !== undefined && delivery === 'twice') await service.deliver(call);
  if (call !== undefined && delivery === 'twice at once') await deliverAtOnce(stage, call);
  tap.release();
  return stage.outcomeOf([await started.result]);
}

/** Whether a timeout of the app has ended the request during its hold. That is a slow provider, and no early webhook. */
function hasGivenUp({ delivery, callback }: Webhook, outcome: Outcome, serial: Outcome): boolean {
  const [ownMs = 0, usualMs = 0] = [outcome, serial].map(({ results }) => results[0]?.durationMs);
  return delivery === 'early' && ownMs > usualMs + HANDLING_MS && ownMs < (callback?.waitMs ?? 0);
}

const undisturbed = ({ sent, events }: Webhook): Serial => (events === undefined ? inTurn(sent) : serialOf(events));

export const webhookKind: TrialKind<Webhook> = {
  names: ['webhook'],
  option: 'webhook',
  schema: WEBHOOK,
  isRace: true,
  // Before the pairs, whose holds let a webhook come early too, without naming it.
  rounds: [{ rank: 5, plan }],
  play,
  baselines: (trial) => ({ usual: [undisturbed(trial)], others: [] }),
  labelOf: () => 'undisturbed',

  assess(trial, outcome, judge) {
    const done = undisturbed(trial).sent;
    const [serial] = judge.outcomesOf(done);
    if (serial !== undefined && hasGivenUp(trial, outcome, serial))
      return {
        excuses: [{ what: `an early webhook ${trial.callback?.route}`, why: 'the app gives up its call before the fake sends that' }],
      };
    const matchOf = (allowsDoubtful: boolean): Match | undefined =>
      serial &&
      judge.findMatch(done, outcome.state, {
        hasAttempts: true,
        delivery: { outcome, serial, isLate: trial.delivery === 'late', allowsDoubtful },
      });
    const match = matchOf(false);
    if (match !== undefined) return match;
    const doubtful = matchOf(true);
    const problem = doubtful === undefined ? PROBLEMS[trial.delivery] : EXTRA_ENTRY;
    return { objection: { problem, outcome, expected: judge.baselines }, excuses: doubtful?.excuses ?? [] };
  },

  // An early webhook also explains what the pairs find in the same data.
  diagnose: (planned, objection) => ({
    ...diagnoseKnown(planned, objection),
    subject: planned.trial.callback?.route ?? 'events',
    ...(objection.problem === PROBLEMS.early && { scope: undefined }),
  }),

  describe(planned) {
    const { delivery, callback, sent } = planned.trial;
    const [cause] = sent;
    if (callback === undefined) return `The events were delivered as ${sent.map(({ name }) => name).join(', then ')}`;
    const webhook = `The webhook ${callback.route}, which ${cause?.name} causes,`;
    if (cause?.holdAt === undefined) return `${webhook} was delivered ${delivery === 'late' ? 'after the next one' : delivery}`;
    return `${webhook} came before ${cause.name} had ${cause.holdsReply === true ? 'the reply to' : 'sent'} ${shownMessage(planned, cause.holdAt)}`;
  },
};
