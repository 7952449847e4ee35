/** Loads the description for `races`, and opens its directory and its share of the trials. */
import { dirname, resolve } from 'node:path';
import { withOptionalPackages } from '../../../src/core/optional-package.js';
import { UsageError } from '../../../src/core/usage-error.js';
import { projectFolder } from '../../../src/node/loader/project-folder.js';
import { isRacesScenario } from '../../../src/races/scenario.js';
import { redisAddress } from '../../campaigns/queue/redis-address.js';
import { Reporting } from '../reporting.js';
import { Resumable } from '../resuming/resumable.js';
import { type Identity, identityOf, settingsOf } from '../sharing/identity.js';
import type { QueuedSearch } from '../sharing/queued-search.js';
import { removeShard } from '../sharing/shard-file.js';
import { Shard } from '../sharing/shard.js';
import { isModulePath } from '../../cases/bundle.js';
import { openProject, type Project } from '../../cases/project.js';
import { workersOf } from '../../commands/flags.js';
import { repositoryOf } from '../../init/workflow.js';
import { QUEUE_NAME_DEFAULT, type RacesArguments } from './flags.js';
import type { Request } from './request.js';

export interface Opened extends Request {
  readonly project: Project;
  readonly reporting: Reporting;
  readonly shard: Shard | undefined;
  readonly queued: QueuedSearch | undefined;
  readonly resumable: Resumable | undefined;
}

export async function open(request: Request): Promise<Opened> {
  const { args, signal, begunMs, settings, shardNumber, failOn, out } = request;
  // If this command fails, `report` must not take an earlier result for its own.
  await removeShard(out, shardNumber !== undefined);
  const file = isModulePath(args.file) ? args.file : `./${args.file}`;
  const project = await openProject([file]);
  if (!project.scenarios.some(isRacesScenario))
    throw new UsageError(`'${file}' describes no races; export default defineRaces({ app, hosts, requests })`);
  const reporting = await Reporting.open({ file, seed: settings.seed, project, out, isPartial: args.only !== undefined, failOn, begunMs });

  const shard = shardNumber && new Shard(shardNumber, await identityOf(file, settings), reporting);
  const queued = args.queue === undefined ? undefined : await joinQueue(args.queue, args, await identityOf(file, settings), signal);
  return { ...request, project, reporting, shard, queued, resumable: await resumableOf(request, file) };
}

async function resumableOf({ args, settings, out }: Request, file: string): Promise<Resumable | undefined> {
  if (args.queue !== undefined || (args.budget === undefined && !args.resume)) return undefined;
  const identity = { ...(await settingsOf(file, settings)), '--shard': args.shard ?? 'unset', 'Node.js': process.version };
  return new Resumable({ file, out, identity, root: repositoryOf(projectFolder(dirname(resolve(file)))).installIn }, args.resume);
}

async function joinQueue(queue: string, args: RacesArguments, identity: Identity, signal: AbortSignal): Promise<QueuedSearch> {
  const place = { address: redisAddress(queue), name: args['queue-name'] ?? QUEUE_NAME_DEFAULT, signal };
  // It takes long to load, so other searches do without it.
  const loaded = await withOptionalPackages('--queue', () => import('../sharing/queued-search.js'));
  return loaded.QueuedSearch.join(place, identity, workersOf(args.workers));
}
