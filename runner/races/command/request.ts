/** What the flags of `races` ask for, checked before anything runs. */
import type { RacesReport } from '../report/races-report.js';
import { UsageError } from '../../../src/core/usage-error.js';
import { checkQueueName } from '../../campaigns/queue/redis-address.js';
import type { ExplorerOptions } from '../search/explorer.js';
import type { ShardNumber } from '../sharing/shard.js';
import { parseDuration } from '../../commands/duration.js';
import { shardOf, wholeNumber, workersOf } from '../../commands/flags.js';
import { OUT_DEFAULT, type RacesArguments, TRIPLES_DEFAULT } from './flags.js';

const NUMBER_MAX = 2 ** 40;

type Settings = Omit<ExplorerOptions, 'onFinding' | 'share'>;

export interface Request {
  readonly args: RacesArguments;
  readonly signal: AbortSignal;
  readonly begunMs: number;
  readonly settings: Settings;
  /** Infinite without --budget. */
  readonly budgetMs: number;
  readonly shardNumber: ShardNumber | undefined;
  readonly failOn: RacesReport['failOn'];
  readonly out: string;
}

export function requestOf(args: RacesArguments, signal: AbortSignal): Request {
  const begunMs = performance.now();
  const settings = settingsOf(args);
  const budgetMs = args.budget === undefined ? Number.POSITIVE_INFINITY : parseDuration('--budget', args.budget) / 1_000;
  const shardNumber = args.shard === undefined ? undefined : shardOf(args.shard);
  const failOn = failOnOf(args);
  checkSharing(args);
  checkAccepting(args);
  return { args, signal, begunMs, settings, budgetMs, shardNumber, failOn, out: args.out ?? defaultOut(shardNumber) };
}

function settingsOf(args: RacesArguments): Settings {
  return {
    seed: args.seed === undefined ? 0 : wholeNumber('seed', args.seed, 0, NUMBER_MAX),
    triples: args.triples === undefined ? TRIPLES_DEFAULT : wholeNumber('triples', args.triples, 0, NUMBER_MAX),
    only: args.only ?? [],
    workers: workersOf(args.workers),
    isCold: args.cold,
  };
}

function checkSharing({ shard, queue, resume, 'queue-name': name }: RacesArguments): void {
  if (queue !== undefined && resume) throw new UsageError('--resume goes on with a search of one machine; leave it or --queue out');
  if (queue !== undefined && shard !== undefined)
    throw new UsageError('--queue and --shard both divide the trials; leave one of the two out');
  if (queue === undefined && name !== undefined) throw new UsageError('--queue-name names a shared search; name its Redis with --queue');
  if (name !== undefined) checkQueueName(name);
}

function failOnOf({ 'fail-on': level = 'error' }: RacesArguments): RacesReport['failOn'] {
  if (level !== 'error' && level !== 'warning') throw new UsageError(`--fail-on must be 'error' or 'warning', not '${level}'`);
  return level === 'warning' ? level : undefined;
}

function checkAccepting(args: RacesArguments): void {
  const partial = (['shard', 'queue', 'fail-fast'] as const).find((flag) => args[flag] !== undefined && args[flag] !== false);
  if (args['accept-all'] && partial !== undefined)
    throw new UsageError(`--accept-all needs all findings of one search on one machine; leave out --${partial}`);
}

const defaultOut = (shard: ShardNumber | undefined): string => (shard === undefined ? OUT_DEFAULT : `${OUT_DEFAULT}/shard-${shard.index}`);
