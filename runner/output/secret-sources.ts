/** Collects the credentials of the real environment, and brings those that runs have seen to the thread that writes the reports. */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { BroadcastChannel, isMainThread, type MessagePort, receiveMessageOnPort } from 'node:worker_threads';
import { noteVariable, readPrivateValuesBy } from '../../src/core/secrets/references.js';
import { addSecret, exchangeSecrets, type Secret } from '../../src/core/secrets/known-secrets.js';
import { privateCredentialsIn } from '../../src/core/secrets/private-values.js';
import { isEnvFile, variablesIn } from '../../src/node/env-files.js';
import { noteIgnoredFiles, notePrivateValues, privateValuesIn } from '../../src/node/ignored-files.js';
import { projectFolder } from '../../src/node/loader/project-folder.js';
import { unguarded } from '../../src/sim/guard/gate.js';
import { exact, findFilesBy } from '../../src/core/secrets/exact-text.js';
import { WORKING_DIRECTORY } from '../../src/node/loader/places.js';
import { isForeign } from '../files/foreign-files.js';

const CHANNEL = 'kelpie-dst-secrets';
const PATH_FLAGS = ['file', 'files', 'folder', 'folders', 'what', 'scenario', 'out', 'trace', 'html', 'races'];

let hasNotedVariables = false;

/** What this process cannot read cannot get into its output either. */
function readable<T>(read: () => readonly T[]): readonly T[] {
  try {
    return read();
  } catch {
    return [];
  }
}

function envFilesIn(directory: string): readonly string[] {
  const names = readable(() => readdirSync(directory)).filter(isEnvFile);
  const paths = names.sort().map((name) => join(directory, name));
  // Password managers provide `.env` as a pipe, which would block.
  return paths.flatMap((path) => readable(() => (statSync(path).isFile() ? [path] : [])));
}

function noteEnvFile(path: string): void {
  for (const content of readable(() => [readFileSync(path)])) {
    for (const [name, value] of variablesIn(content)) noteVariable(name, value);
    // A test may pass its values on without reading it in a run.
    notePrivateValues(path, content);
  }
}

function noteLateVariable(name: string, value: string): void {
  for (const secret of privateCredentialsIn(name, value)) addSecret(secret);
}

/** Called again after a user's modules have loaded, since they may set variables. A replay reads its case before that, and lacks those. */
export function noteEnvironment(): void {
  const note = hasNotedVariables ? noteLateVariable : noteVariable;
  for (const [name, value = ''] of Object.entries(process.env)) note(name, value);
  if (hasNotedVariables) return;
  hasNotedVariables = true;
  const directories = new Set([process.cwd(), projectFolder(process.cwd())]);
  for (const path of [...directories].flatMap(envFilesIn)) noteEnvFile(path);
  readPrivateValuesBy((file) => privateValuesIn(resolve(projectFolder(process.cwd()), file)));
  for (const directory of directories) exact(directory);
  findFilesBy((path) => existsIn([...directories], path));
}

/** @param path may be a URL, or a path as a simulated program sees it */
function existsIn(directories: readonly string[], path: string): boolean {
  const plain = path.replace(/^file:\/\//, '');
  const forms = plain.startsWith(`${WORKING_DIRECTORY}/`) ? [plain, `.${plain.slice(WORKING_DIRECTORY.length)}`] : [plain];
  return unguarded(() => directories.some((directory) => forms.some((form) => existsSync(resolve(directory, form)))));
}

/** Messages repeat the paths of the command line, whether or not they exist. */
export function keepPathsExact(flags: Readonly<Record<string, unknown>>): void {
  for (const path of PATH_FLAGS.flatMap((name) => flags[name])) if (typeof path === 'string') exact(path);
}

/** A channel that stayed open would get the messages of all other workers during runs. */
function send(secret: Secret): void {
  const channel = new BroadcastChannel(CHANNEL);
  channel.postMessage(secret);
  channel.close();
}

/** A result can overtake the message with its secret in the event loop, so the queue is also read before each output. */
function* queuedIn(channel: BroadcastChannel): Iterable<Secret> {
  for (;;) {
    const received = unguarded(() => receiveMessageOnPort(channel as unknown as MessagePort));
    if (received === undefined) return;
    yield received.message as Secret;
  }
}

/** Once in each thread of a command. */
export function collectSecrets(): void {
  noteEnvironment();
  if (!isMainThread) return exchangeSecrets({ send: (secret) => unguarded(() => send(secret)) });
  noteIgnoredFiles(isForeign);
  const channel = new BroadcastChannel(CHANNEL);
  channel.onmessage = (event) => {
    const { value, file } = (event as { readonly data: Secret }).data;
    addSecret(value, file);
  };
  channel.unref();
  exchangeSecrets({ receive: () => queuedIn(channel) });
}
