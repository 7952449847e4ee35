/** Plans the trials of the jobs that a date starts. */
import { joined } from '../../access.js';
import { isAccepted } from '../../judge/statuses.js';
import { consultedBy, type Message } from '../../observation.js';
import { isWriter, type Profile } from '../../profile.js';
import { isMultiplexed, isToStore } from '../../stores/lookup.js';
import { type Planning, quoted } from '../planned-trial.js';
import { inOrder, isDueOnce, type Job, type PlannedJob, withJobsWaiting } from './job-trial.js';
import { hasTwoInstances, heldOnTwoInstances, jobHeld, mayMeet, type Pairing, requestHeld, withAssumption } from './pairings.js';
import { type Periodic, periodicJobs, profileOfJob } from './periodic.js';
import { asProfile, waitsFor, withResult } from './work.js';

const KILLS_MAX = 3;

async function withRequest({ trial: alone, steps, write }: Periodic, profile: Profile, search: Planning): Promise<readonly PlannedJob[]> {
  const sharesConnection = alone.worker === undefined && isMultiplexed(steps[0] ?? write);
  const waits = sharesConnection ? undefined : waitsFor([steps], [profile]);
  const trial: Job = {
    ...alone,
    sent: [{ name: profile.name }],
    waits,
    holdMs: (alone.holdMs ?? 0) + Math.ceil(profile.result.durationMs),
  };
  // A month later, the request may take another path than in the study, or its token may have expired.
  const [result] = (await search.observe(withJobsWaiting(trial)))?.results ?? [];
  if (result === undefined || !isAccepted(result)) {
    search.notTried(`${profile.name} against the job that sends ${quoted(write.text)}, because it fails at the date of that job`);
    return [];
  }
  const isOwn = ({ signature, atMs }: Message): boolean => atMs <= result.durationMs || !steps.some((one) => one.signature === signature);
  const request = withResult(profile, { ...result, messages: result.messages.filter(isOwn) });
  const pairing: Pairing = { trial, job: asProfile(profile, steps), steps, access: joined(steps), request };
  return isWriter(request) ? [...jobHeld(pairing), ...requestHeld(pairing)].map((one) => ({ trial: one, profiles: [profile] })) : [];
}

/** Suppose a job reads, charges, reads and marks. Only a kill between the charge and the mark leaves half of it, so it is killed before the mark. */
function kills(trial: Job, steps: readonly Message[]): readonly Job[] {
  const effects = steps.filter(({ commits, changesNothing }) => commits && changesNothing !== true);
  const isFirstOfSignature = (step: Message): boolean => steps.find(({ signature }) => signature === step.signature) === step;
  const points = effects.slice(1).filter(isFirstOfSignature).slice(0, KILLS_MAX);
  return points.map(({ signature }) => inOrder(trial, { kind: 'kill', at: signature }));
}

async function byItself({ trial: alone, steps }: Periodic, search: Planning): Promise<readonly PlannedJob[]> {
  const consulted = consultedBy([...steps, ...search.profiles.flatMap(({ result }) => result.messages)]);
  const added = joined(steps.filter(({ verb }) => verb === 'insert')).writes;
  const trial: Job = { ...alone, unread: [...added].filter((source) => !consulted.has(source)) };

  // A frequent job that uses no store, such as a ping, is meant to run on each instance.
  const isShared = (isDueOnce(alone.tick) || steps.some(isToStore)) && (await hasTwoInstances(search, trial.worker));
  const inTurn: Job = { ...trial, instances: 2, waits: waitsFor([steps], []) };
  const onTwo = isShared ? [inTurn, ...heldOnTwoInstances(inTurn, steps)] : [];
  const profiles = [profileOfJob(steps, search.profiles[0] as Profile)];
  return [...onTwo, ...kills(trial, steps)].map((one) => ({ trial: one, profiles }));
}

export async function planPeriodic(search: Planning): Promise<readonly PlannedJob[]> {
  const { profiles } = search;
  if (!profiles.some(({ touches }) => touches.some(isToStore))) return [];
  const trialsOf = async (job: Periodic): Promise<readonly PlannedJob[]> => {
    const meeting = profiles.filter((one) => mayMeet(asProfile(one, job.steps), one));
    return (await Promise.all([...meeting.map((one) => withRequest(job, one, search)), byItself(job, search)])).flat();
  };
  return (await Promise.all((await periodicJobs(search)).map(trialsOf))).flat().map((one) => withAssumption(one, search));
}
