/** The field `sandboxes` of a node's configuration. What keeps programs in has to be chosen: nothing falls back to less. */
import { existsSync } from 'node:fs';
import { posix } from 'node:path';
import { z } from 'zod';

const MEGABYTE = 1_048_576;
/** Not every machine has all of them. */
export const SYSTEM_PATHS: readonly string[] = ['/usr', '/bin', '/lib', '/lib64'];

const common = {
  image: z.strictObject({
    name: z.string().min(1).max(128),
    version: z.string().regex(/^\d{1,6}\.\d{1,6}\.\d{1,6}$/, { error: 'expected a version like 1.4.2' }),
  }),
  /** Address space of a process, or the memory of a WebAssembly module. */
  memoryBytesMax: z
    .int()
    .min(MEGABYTE)
    .max(2 ** 40)
    .default(1_024 * MEGABYTE),
  /** Longest file that a program may write. */
  fileBytesMax: z
    .int()
    .min(1_024)
    .max(2 ** 40)
    .default(64 * MEGABYTE),
};

/** Programs by name: the file to start, and its first arguments. */
const commands = z.record(z.string().min(1), z.array(z.string().min(1)).min(1));

export const sandboxSettings = z.discriminatedUnion('isolation', [
  z.strictObject({
    ...common,
    isolation: z.literal('wasm'),
    /** Programs by name: files of WebAssembly modules for WASI preview 1. */
    programs: z.record(z.string().min(1), z.string().min(1)),
  }),
  z.strictObject({
    ...common,
    isolation: z.literal('bubblewrap'),
    programs: commands,
    /** Files and folders of the machine that programs can read. */
    readable: z.array(z.string().startsWith('/')).default([...SYSTEM_PATHS]),
    /** Whether programs reach the network of the node. */
    network: z.boolean().default(false),
    /** Processes and threads of a command at once; null for no limit. */
    processesMax: z.int().min(1).max(100_000).nullable().default(64),
  }),
  z.strictObject({
    ...common,
    isolation: z.literal('limits-only'),
    programs: commands,
    /** Has to be written down: nothing keeps these programs from the network and the files of the node. */
    reachesEverything: z.literal(true, {
      error: 'expected true, because such programs reach every file and the network as the node does; bubblewrap and wasm isolate them',
    }),
  }),
]);

export type SandboxSettings = z.infer<typeof sandboxSettings>;
export type ProcessSettings = Exclude<SandboxSettings, { readonly isolation: 'wasm' }>;
export type WasmSettings = Extract<SandboxSettings, { readonly isolation: 'wasm' }>;

/** Warnings for entries of `readable` that have no effect. They expose nothing, so the node still starts. */
export function readableWarnings(settings: SandboxSettings | undefined): readonly string[] {
  if (settings?.isolation !== 'bubblewrap') return [];
  return settings.readable.flatMap((path) => {
    const why = whyIgnored(posix.resolve(path));
    return why === undefined ? [] : [`sandboxes.readable: ${path} is ignored, because ${why}`];
  });
}

function whyIgnored(path: string): string | undefined {
  if (path === '/tmp' || path === '/dev') return `each sandbox has its own ${path}; list the paths below it that programs need`;
  if (`${path}/`.startsWith('/proc/')) return 'each sandbox has its own /proc; remove it from the list';
  return SYSTEM_PATHS.includes(path) || existsSync(path) ? undefined : 'it does not exist; create it, or correct the path';
}
