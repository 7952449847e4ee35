/** The settings of `CONFIG`. Each one that can be set has an effect, and all others are rejected. */
import { GapError } from './gaps.js';
import { ReplyError } from './reply.js';

export const DATABASES = 16;
export const POLICIES = [
  'volatile-lru',
  'volatile-lfu',
  'volatile-random',
  'volatile-ttl',
  'allkeys-lru',
  'allkeys-lfu',
  'allkeys-random',
  'noeviction',
] as const;

/** What `A` stands for in `notify-keyspace-events`, in the order in which Redis writes the classes. */
const ALL_CLASSES = 'g$lshzxetd';
const UNITS: Readonly<Record<string, number>> = { '': 1, b: 1, k: 1e3, kb: 2 ** 10, m: 1e6, mb: 2 ** 20, g: 1e9, gb: 2 ** 30 };

/** A client is dropped above `hardBytes`, or after `softSeconds` above `softBytes`. 0 bytes is no limit. */
export interface OutputLimit {
  readonly hardBytes: number;
  readonly softBytes: number;
  readonly softSeconds: number;
}

interface Values {
  maxmemory: number;
  'maxmemory-policy': (typeof POLICIES)[number];
  maxclients: number;
  /** The letters, with `A` written out. */
  'notify-keyspace-events': string;
  'client-output-buffer-limit': Readonly<Record<'normal' | 'slave' | 'pubsub', OutputLimit>>;
  requirepass: string;
  'tcp-keepalive': number;
  timeout: number;
}

class Invalid extends Error {}
class Unsupported extends Invalid {}

function invalid(why: string): never {
  throw new Invalid(why);
}

function bytesOf(text: string): number | undefined {
  const [, digits, unit = ''] = /^(\d+)([a-z]*)$/.exec(text.toLowerCase()) ?? [];
  return digits === undefined || !Object.hasOwn(UNITS, unit) ? undefined : Number(digits) * (UNITS[unit] ?? 1);
}

const integerFrom =
  (least: number, most: number) =>
  (text: string): number => {
    if (!/^-?\d+$/.test(text)) invalid("argument couldn't be parsed into an integer");
    return Number(text) >= least && Number(text) <= most
      ? Number(text)
      : invalid(`argument must be between ${least} and ${most} inclusive`);
  };

function classesOf(text: string): string {
  if (!/^[Ag$lshzxeKEtmdn]*$/.test(text)) invalid("Invalid event class character. Use 'Ag$lshzxeKEtmdn'.");
  if (text.includes('m')) throw new Unsupported('the simulated Redis has no events for missed keys');
  const given = text.replaceAll('A', () => ALL_CLASSES);
  return `${ALL_CLASSES}nKE`.replaceAll(/./g, (letter) => (given.includes(letter) ? letter : ''));
}

function limitsOf(text: string, before: Values['client-output-buffer-limit']): Values['client-output-buffer-limit'] {
  const words = text.split(' ');
  if (words.length % 4 !== 0) invalid('Wrong number of arguments in buffer limit configuration.');
  const limits = { ...before };
  while (words.length > 0) {
    const [given = '', hard = '', soft = '', seconds = ''] = words.splice(0, 4);
    const kind = given.toLowerCase().replace('replica', 'slave');
    if (!Object.hasOwn(limits, kind)) invalid('Invalid client class specified in buffer limit configuration.');
    const [hardBytes, softBytes] = [bytesOf(hard), bytesOf(soft)];
    if (hardBytes === undefined || softBytes === undefined || !/^\d+$/.test(seconds)) {
      invalid('Error in hard, soft or soft_seconds setting in buffer limit configuration.');
    }
    limits[kind as keyof typeof limits] = { hardBytes, softBytes, softSeconds: Number(seconds) };
  }
  return limits;
}

const PARSERS: { readonly [Name in keyof Values]: (text: string, before: Values[Name]) => Values[Name] } = {
  maxmemory: (text) => bytesOf(text) ?? invalid('argument must be a memory value'),
  'maxmemory-policy': (text) =>
    POLICIES.find((policy) => policy === text.toLowerCase()) ?? invalid(`argument(s) must be one of the following: ${POLICIES.join(', ')}`),
  maxclients: integerFrom(1, 2 ** 32 - 1),
  'notify-keyspace-events': classesOf,
  'client-output-buffer-limit': limitsOf,
  requirepass: (text) => text,
  'tcp-keepalive': integerFrom(0, 2 ** 31 - 1),
  timeout: integerFrom(0, 2 ** 31 - 1),
};

const DEFAULTS: Values = {
  maxmemory: 0,
  'maxmemory-policy': 'noeviction',
  maxclients: 10_000,
  'notify-keyspace-events': '',
  'client-output-buffer-limit': {
    normal: { hardBytes: 0, softBytes: 0, softSeconds: 0 },
    slave: { hardBytes: 256 << 20, softBytes: 64 << 20, softSeconds: 60 },
    pubsub: { hardBytes: 32 << 20, softBytes: 8 << 20, softSeconds: 60 },
  },
  requirepass: '',
  'tcp-keepalive': 300,
  timeout: 0,
};

export const SETTING_NAMES = Object.keys(DEFAULTS);

export class Settings {
  values: Readonly<Values> = DEFAULTS;
  /** They can be read, and set only to the value that they have. */
  readonly #fixed: Readonly<Record<string, string>>;

  constructor(readonly isAppendOnly: boolean) {
    this.#fixed = { appendonly: isAppendOnly ? 'yes' : 'no', databases: String(DATABASES), save: '' };
  }

  /** All settings as `CONFIG GET` writes them. */
  entries(): [string, string][] {
    const { 'client-output-buffer-limit': limits, 'notify-keyspace-events': classes, ...plain } = this.values;
    return Object.entries({
      ...this.#fixed,
      ...plain,
      'notify-keyspace-events': classes.replace(ALL_CLASSES, 'A'),
      'client-output-buffer-limit': Object.entries(limits)
        .map(([kind, { hardBytes, softBytes, softSeconds }]) => `${kind} ${hardBytes} ${softBytes} ${softSeconds}`)
        .join(' '),
    }).map(([name, value]) => [name, String(value)]);
  }

  /** Sets all of them, or none. Throws ReplyError. */
  set(pairs: readonly (readonly [name: string, text: string])[]): void {
    const values: Record<string, unknown> = { ...this.values };
    for (const [given, text] of pairs) {
      const name = given.toLowerCase();
      if (!Object.hasOwn(values, name) && !Object.hasOwn(this.#fixed, name)) {
        throw new GapError(`ERR Unknown option or number of arguments for CONFIG SET - '${given}'`, `CONFIG SET ${name}`);
      }
      try {
        if (Object.hasOwn(values, name)) values[name] = PARSERS[name as keyof Values](text, values[name] as never);
        else if (text.toLowerCase() !== this.#fixed[name]) throw new Unsupported('the simulated Redis cannot change it while it runs');
      } catch (error) {
        if (!(error instanceof Invalid)) throw error;
        const message = `ERR CONFIG SET failed (possibly related to argument '${name}') - ${error.message}`;
        throw error instanceof Unsupported ? new GapError(message, `CONFIG SET ${name}`) : new ReplyError(message);
      }
    }
    this.values = values as unknown as Values;
  }
}
