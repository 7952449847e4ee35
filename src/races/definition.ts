/** What a user writes for `kelpie-dst races`: a service, requests to it, and perhaps rules for its data. */
import type { ProgramOptions } from '../core/environment.js';
import type { HostHandle, HostOptions } from '../core/hosts.js';
import { checkTestOptions, type OptionNames } from '../core/options.js';
import { UsageError } from '../core/usage-error.js';
import { isObject } from '../core/values.js';
import { fileOfCaller } from '../node/loader/entry-file.js';
import { PAGE_BYTES } from '../sim/disk/pages.js';
import { PROGRAM_OPTIONS } from '../simulation-api/host-options.js';
import type { HostProgram, JsonValue } from '../simulation-api/sim.js';
import type { RaceHeaders, RaceRequest, RaceResponse } from './race-request.js';
import { LAST_EPOCH_MS } from './judge/epoch.js';
import { checkRules, type RaceRule } from './rules/rule.js';
import { checkInstances } from './worker-instances.js';

export type { RaceHeaders, RaceRequest, RaceResponse };

/** A server such as `postgres()`, a function, or an entry module. With options, it is the field `program`. */
export type RaceHost =
  | string
  | HostProgram<unknown>
  | ({
      readonly program: string | HostProgram<unknown>;
      /** How many instances of a worker run at the same time. Without it, a finding that needs two of them is a warning. */
      readonly instances?: number;
    } & HostOptions &
      ProgramOptions);

/** From this, the compiler infers the further methods of each host, such as `query` of `postgres()`. */
type HostsWith<Methods> = {
  readonly [Name in keyof Methods]: RaceHost | Serving<Methods[Name]> | HostWith<Methods[Name]>;
};
interface HostWith<Methods> extends Omit<Extract<RaceHost, { program: unknown }>, 'program'> {
  readonly program: string | HostProgram<unknown> | Serving<Methods>;
}
type Serving<Methods> = { (): Promise<void>; methodsOf(handle: never): Methods };
type HandlesWith<Methods> = { readonly [Name in keyof Methods]: HostHandle<unknown> & Methods[Name] } & Readonly<
  Record<string, HostHandle<unknown>>
>;

type TrialName = 'start' | 'burst' | 'abort' | 'sigterm' | 'job' | 'webhook' | 'stall' | 'drop' | 'token' | (string & {});

/** A value, or a function of what `setUp` has returned. */
type FromSetup<Setup, T> = T | ((setup: Setup) => T);

/** Paths are relative to the file. The options of a program, such as `env` and `ports`, are those of the app. */
export interface RacesDefinition<Setup = unknown, Methods = Record<string, unknown>> extends ProgramOptions {
  /** The entry module of the service. */
  readonly app: string;
  /** Where requests go, such as `http://app:3000/api`. It names the host of the app. By default, the first port on which the app listens, even on `localhost`. */
  readonly url?: string;
  /** The other hosts, by name. They start before the app. An entry module that nothing connects to is a worker, and is killed too, unless it has `outside: true`. */
  readonly hosts?: Readonly<Record<string, RaceHost>> | HostsWith<Methods>;
  /** Prepares the data that the requests need: a list of requests, or a function that sends them. */
  readonly setUp?:
    | readonly RaceRequest[]
    | ((send: (request: RaceRequest) => Promise<RaceResponse>, hosts: HandlesWith<Methods>) => Setup | Promise<Setup>);
  /**
   * The requests that race, by name. Each must succeed alone, but a GET may return 404 at first. Responses to read-only GETs count as
   * state. A function is called again before each attempt if a request has a signature or an expired JWT.
   */
  readonly requests?: FromSetup<Setup, Readonly<Record<string, RaceRequest>>>;
  /**
   * The data on which a request runs, by its name and then by host, as in `{ pay: { db: './unpaid.sql' } }`. A file replaces all rows of its host
   * after the setup. It has INSERT statements for PostgreSQL and MySQL, and `{ "collection": [documents] }` in Extended JSON for MongoDB.
   */
  readonly data?: Readonly<Record<string, Readonly<Record<string, string>>>>;
  /** When the simulated clock begins, such as `2026-06-01T10:00:00Z`, for recorded tokens. The default is 1 January 2026. */
  readonly date?: string;
  /** An OpenAPI or Swagger document in JSON or YAML, whose examples become requests. */
  readonly openapi?: string;
  /** A HAR file, whose requests to the service become requests. */
  readonly har?: string;
  /** Headers of every request after the setup. They replace those of an OpenAPI document or a HAR file. */
  readonly headers?: FromSetup<Setup, RaceHeaders>;
  /** Values of OpenAPI parameters by name, in place of their examples. */
  readonly parameters?: FromSetup<Setup, Readonly<Record<string, string | number>>>;
  /**
   * State that is not compared: a table, `table.column`, or another name as reports print it. `*` matches anything. In a table with over 200
   * rows, it still counts which rows were written, even if only an ignored column changed.
   */
  readonly ignore?: readonly string[];
  /**
   * State in which a write may be missing or extra, such as a view counter or an activity feed. It is named as in `ignore`. Its values must still
   * be ones that serial runs write, and everything else is compared as usual. A finding prints the entry that would accept it.
   */
  readonly bestEffort?: readonly string[];
  /** The requests whose responses need not fit a serial order when they overlap, as with two logouts that both succeed. Their data must still fit. */
  readonly looseResponses?: readonly string[];
  /**
   * Bodies that mean a rejection although the status is below 400, as in `[{ ok: false }]`. A body may have further fields. `'*'` stands for any
   * field, or any value except `null`, `false`, `0`, `''` and `[]`.
   */
  readonly rejections?: readonly JsonValue[];
  /**
   * What must be true of the data, by name, as in `{ 'no negative stock': { always: 'select * from stock where count < 0' } }`. Every trial checks
   * each rule, and so do serial runs. A rule must hold after the setup.
   */
  readonly rules?: Readonly<Record<string, RaceRule<Setup>>>;
  /** Webhooks among the requests. Each list names events in the order in which they happened. They are delivered twice and out of order. */
  readonly events?: readonly (readonly string[])[];
  /** The requests that clients repeat if they get no response. Each must then take effect once, as one with an `Idempotency-Key` must. */
  readonly retried?: readonly string[];
  /**
   * Whether a provider delivers a webhook again after the app has rejected it, by the name of its fake in `hosts`, or of a request in `events`.
   * Stripe does, and GitHub does not. By default it does, and a caveat says so if that has mattered.
   */
  readonly redelivers?: Readonly<Record<string, boolean>>;
  /**
   * The simulated milliseconds from SIGTERM until the platform sends SIGKILL, at most an hour. A request that ends later is an error. Without
   * this option, one that ends after 30,000 is a warning, since that is the default of Kubernetes.
   */
  readonly gracePeriodMs?: number;
  /** For how many milliseconds after SIGTERM the platform still sends new requests. The app must serve them. None by default. */
  readonly drainMs?: number;
  /** The size of the disk of each instance of the app, and of each worker. Files take whole pages of 4,096 bytes. 256 MiB by default. */
  readonly diskBytes?: number;
  /** Kinds of trial to leave out: `start`, `burst`, `abort`, `sigterm`, `job`, `webhook`, `stall`, `drop` or `token`. */
  readonly skip?: readonly TrialName[];
  /** 1 if the app never runs twice at the same time; 2 by default. 1 also holds for each worker without `instances` of its own. */
  readonly instances?: 1 | 2;
  /** The work of a request has ended when the service sends nothing for so many simulated milliseconds. By default 1,500, or more if it polls. */
  readonly settleMs?: number;
  /** If false, an uncaught error that ends the app when a dependency fails is only a warning. By default, the project's config decides. */
  readonly failsOnCrash?: boolean;
}

const OPTIONS: OptionNames<RacesDefinition> = {
  ...PROGRAM_OPTIONS,
  failsOnCrash: true,
  app: true,
  url: true,
  hosts: true,
  setUp: true,
  requests: true,
  data: true,
  date: true,
  openapi: true,
  har: true,
  headers: true,
  parameters: true,
  ignore: true,
  rules: true,
  events: true,
  retried: true,
  redelivers: true,
  gracePeriodMs: true,
  drainMs: true,
  diskBytes: true,
  skip: true,
  bestEffort: true,
  looseResponses: true,
  rejections: true,
  instances: true,
  settleMs: true,
};

const REQUEST_EXAMPLE = "['POST', '/orders', { sku: 'mug' }]";
/** The default of Kubernetes and Amazon ECS. */
export const GRACE_PERIOD_MS = 30_000;
const GRACE_PERIOD_MS_MAX = 3_600_000;
const declared = new WeakMap<object, string>();

/** Whether an export is meant as a definition, even if it has mistakes. */
export const isRaces = (value: unknown): value is RacesDefinition =>
  isObject(value) && ['app', 'requests', 'openapi', 'har', 'setUp'].filter((name) => name in value).length >= 2;

/** Throws UsageError. */
export function checkRequest(owner: string, request: unknown): RaceRequest {
  const [method, path, , headers = {}] = Array.isArray(request) ? (request as unknown[]) : [];
  if (typeof method === 'string' && /^[a-z]+$/i.test(method) && typeof path === 'string' && path.startsWith('/') && isObject(headers))
    return request as RaceRequest;
  throw new UsageError(`${owner} must look like ${REQUEST_EXAMPLE}, with headers as a fourth item, not ${JSON.stringify(request)}`);
}

const isNames = (value: unknown): boolean => Array.isArray(value) && value.every((name) => typeof name === 'string');

const isMapOf = (value: unknown, isEntry: (entry: unknown) => boolean): boolean =>
  isObject(value) && !Array.isArray(value) && Object.values(value).every(isEntry);

/** An empty object would match every body, and so would a regular expression. */
const isBodyPattern = (value: unknown): boolean =>
  isObject(value) ? Object.keys(value).length > 0 && Object.values(value).every(isBodyPattern) : typeof value !== 'function';

/** A time without a zone would depend on the machine. */
function isDate(value: unknown): boolean {
  const isIso = typeof value === 'string' && /^\d{4}-\d\d-\d\d(?:T[\d:.]+(?:Z|[+-]\d\d:\d\d))?$/.test(value);
  return isIso && Date.parse(value) >= 0 && Date.parse(value) <= LAST_EPOCH_MS;
}

/** Throws UsageError. */
function checkProviders({ redelivers = {}, hosts = {}, events = [] }: RacesDefinition): void {
  const known = [...Object.keys(hosts), ...events.flat()];
  const unknown = Object.keys(redelivers).find((name) => !known.includes(name));
  if (unknown === undefined) return;
  const remedy = known.length === 0 ? "add its fake to 'hosts', or its requests to 'events'" : `choose from ${known.join(', ')}`;
  throw new UsageError(`the description of races: 'redelivers' names '${unknown}', which is no host and no event; ${remedy}`);
}

/** Descriptions that `init --record` has stored may have `defaults` and `strict: true`. Neither has an effect. */
const storedOptionsIn = (definition: unknown): object =>
  isObject(definition) && Reflect.get(definition, 'strict') === true ? { defaults: true, strict: true } : { defaults: true };

/** Throws UsageError for an unknown option or a wrong value. */
export function checkDefinition(definition: RacesDefinition): void {
  checkTestOptions('the description of races', definition, OPTIONS, storedOptionsIn(definition));
  const { app, url, hosts = {}, setUp = [], requests, openapi, har, instances = 2, settleMs = 1 } = definition;
  const need = (isRight: boolean, name: keyof RacesDefinition, wanted: string): void => {
    if (!isRight) throw new UsageError(`the description of races: '${name}' must be ${wanted}, not ${JSON.stringify(definition[name])}`);
  };
  need(typeof app === 'string', 'app', "the path of the service's entry module");
  need(url === undefined || (/^https?:/.test(url) && URL.canParse(url)), 'url', "like 'http://app:3000'");
  need(isObject(hosts) && !Array.isArray(hosts), 'hosts', 'like { db: postgres() }');
  need(Array.isArray(setUp) || typeof setUp === 'function', 'setUp', 'a list of requests or a function');
  const hasRequests = typeof requests === 'function' || (isObject(requests) && !Array.isArray(requests));
  need(hasRequests || (requests === undefined && (openapi ?? har) !== undefined), 'requests', `like { order: ${REQUEST_EXAMPLE} }`);
  for (const name of ['openapi', 'har'] as const) need(typeof (definition[name] ?? '') === 'string', name, 'the path of a file');
  for (const name of ['ignore', 'bestEffort'] as const) need(isNames(definition[name] ?? []), name, "like ['audit', 'users.last_seen']");
  const { events = [], skip = [], redelivers = {}, gracePeriodMs = 1 } = definition;
  need(Array.isArray(events) && events.every(isNames), 'events', "like [['renewed', 'canceled']]");
  const isByName = isObject(redelivers) && !Array.isArray(redelivers);
  need(isByName && Object.values(redelivers).every((value) => typeof value === 'boolean'), 'redelivers', 'like { github: false }');
  checkProviders(definition);
  const isFiles = (files: unknown): boolean => isMapOf(files, (file) => typeof file === 'string');
  need(isMapOf(definition.data ?? {}, isFiles), 'data', "like { pay: { db: './unpaid.sql' } }");
  need(definition.date === undefined || isDate(definition.date), 'date', "like '2026-06-01T10:00:00Z', and in the years 1970 to 2249");
  if (definition.rules !== undefined) checkRules(definition.rules);
  const isPeriod = typeof gracePeriodMs === 'number' && gracePeriodMs > 0 && gracePeriodMs <= GRACE_PERIOD_MS_MAX;
  need(isPeriod, 'gracePeriodMs', `a number of milliseconds above 0 and up to ${GRACE_PERIOD_MS_MAX}`);
  const { drainMs = 0, diskBytes = PAGE_BYTES } = definition;
  const killedMs = definition.gracePeriodMs ?? GRACE_PERIOD_MS;
  need(
    drainMs === 0 || (typeof drainMs === 'number' && drainMs > 0 && drainMs < killedMs),
    'drainMs',
    `a number of milliseconds below the grace period of ${killedMs}`,
  );
  need(Number.isSafeInteger(diskBytes) && diskBytes >= PAGE_BYTES, 'diskBytes', `a number of bytes from ${PAGE_BYTES}`);
  for (const name of ['retried', 'looseResponses'] as const) need(isNames(definition[name] ?? []), name, "like ['order']");
  const { rejections = [] } = definition;
  need(Array.isArray(rejections) && rejections.every((one) => one !== '*' && isBodyPattern(one)), 'rejections', 'like [{ ok: false }]');
  need(isNames(skip), 'skip', "like ['burst']");
  need([1, 2].includes(instances), 'instances', '1 or 2');
  need(Number.isFinite(settleMs) && settleMs > 0, 'settleMs', 'above 0');
  checkInstances(hosts);
}

/**
 * Describes a service for `kelpie-dst races`. Returns its argument, with types. Throws UsageError for a wrong option.
 * @example
 * export default defineRaces({
 *   app: './server.js',
 *   hosts: { db: postgres() },
 *   requests: { order: ['POST', '/orders', { sku: 'mug' }] },
 * });
 */
export function defineRaces<Setup = undefined, Methods extends Record<string, unknown> = Record<string, unknown>>(
  definition: RacesDefinition<Setup, Methods>,
): RacesDefinition<Setup> {
  checkDefinition(definition as RacesDefinition);
  const file = fileOfCaller(defineRaces);
  if (file !== undefined) declared.set(definition, file);
  return definition as RacesDefinition<Setup>;
}

/** The file that has called `defineRaces`. */
export const fileOfRaces = (definition: object): string | undefined => declared.get(definition);
