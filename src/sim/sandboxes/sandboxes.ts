/**
 * The sandboxes of one simulated machine, behind the port of the same name. They outlive the process that made them, which is how they leak.
 * Everything takes time that the seed draws, and faults judge each step.
 */
import { sha256 } from '@noble/hashes/sha2.js';
import {
  type Bytes,
  type Micros,
  type NodeId,
  type PackedFiles,
  type Random,
  type Sandbox,
  type SandboxCommand,
  SandboxError,
  type SandboxErrorCode,
  type Sandboxes,
  type SandboxHost,
  type SandboxResult,
} from '../../core/ports.js';
import { checkedCommand } from '../../core/sandbox-command.js';
import type { Host, Incarnation } from '../kernel/host.js';
import { findProgram, isWasm, PROGRAM_NAMES } from './sandbox-programs.js';
import type { SandboxEvent, SandboxOperation, SandboxVerdict } from '../../core/seams.js';

const HOST: SandboxHost = { architecture: 'x64', image: { name: 'tools', version: '1.4.2' }, programs: PROGRAM_NAMES };

/** How long each step takes, from and to. */
const BOOT_MICROS = [20_000, 400_000] as const;
const COMPILE_MICROS = [5_000, 200_000] as const;
const SHORT_MICROS = [50, 5_000] as const;
/** Speed of files on their way to and from a sandbox. */
const BYTES_PER_MILLISECOND = 100_000;

const utf8 = new TextEncoder();
const NOTHING = new Uint8Array(0);

interface Simulated {
  readonly id: string;
  files: Map<string, string>;
  commands: number;
  state: 'ready' | 'busy' | 'paused';
}

export class SimSandboxes {
  readonly #host: Host;
  readonly #node: NodeId;
  readonly #running = new Map<string, Simulated>();
  /** As on a real host, a sandbox is listed from the first step of its start. It stays if its process dies meanwhile. */
  readonly #starting = new Set<string>();
  /** WebAssembly programs that have been compiled. */
  readonly #compiled = new Set<string>();
  #made = 0;
  #random: Random | undefined;

  constructor(host: Host, node: NodeId) {
    this.#host = host;
    this.#node = node;
  }

  /** Creates the port of one incarnation. */
  attach(owner: Incarnation): Sandboxes {
    return {
      host: () => this.#step(owner, '', 'host', SHORT_MICROS).then(hostAfter),
      create: (files) => this.#create(owner, files),
      list: async () => {
        await this.#wait(owner, SHORT_MICROS);
        return [...this.#running.keys(), ...this.#starting].sort();
      },
      destroy: (id) => this.#destroy(owner, id),
    };
  }

  /** Draws from a stream of its own, which exists only in runs that use sandboxes. */
  get #chance(): Random {
    this.#random ??= this.#host.random(`sandbox/${this.#node}`);
    return this.#random;
  }

  #wait(owner: Incarnation, [min, max]: readonly [number, number], more: Micros = 0): Promise<void> {
    const micros = this.#chance.between(min, max) + more;
    return new Promise((resolve) => void this.#host.after(micros, owner, 'sandbox', resolve));
  }

  #ask(operation: SandboxOperation, wasm?: boolean): SandboxVerdict | undefined {
    const { judge } = this.#host;
    if (!judge.active('sandbox')) return undefined;
    const event: SandboxEvent = { seam: 'sandbox', node: this.#node, operation, sandboxes: this.#running.size };
    return judge.ask(wasm === undefined ? event : { ...event, isWasm: wasm });
  }

  /** Takes time and fails if a fault says so. Returns any other verdict. */
  async #step(
    owner: Incarnation,
    sandbox: string,
    operation: SandboxOperation,
    range: readonly [number, number],
    { more = 0, code = 'unavailable', wasm }: { readonly more?: Micros; readonly code?: SandboxErrorCode; readonly wasm?: boolean } = {},
  ): Promise<SandboxVerdict | undefined> {
    const verdict = this.#ask(operation, wasm);
    await this.#wait(owner, range, more);
    if (verdict?.kind === 'hang') await new Promise<never>(() => undefined);
    if (verdict?.kind === 'fail') throw this.#failure(owner, sandbox, operation, code, `${operation} has failed`);
    return verdict;
  }

  #failure(owner: Incarnation, sandbox: string, operation: string, code: SandboxErrorCode, why: string): SandboxError {
    this.#host.emit(owner, { type: 'sandbox', sandbox, operation, outcome: code });
    return new SandboxError(code, `sandbox ${sandbox} of ${this.#node}: ${why}`);
  }

  async #create(owner: Incarnation, files: Bytes | undefined): Promise<Sandbox> {
    const id = `${this.#node}.${++this.#made}`;
    await this.#step(owner, id, 'create', SHORT_MICROS);
    // The caller may reuse its buffer.
    const packed = files === undefined ? undefined : new Uint8Array(files);
    this.#starting.add(id);
    const made: Simulated = { id, files: new Map(), commands: 0, state: 'ready' };
    try {
      if (packed !== undefined) await this.#step(owner, id, 'receive', SHORT_MICROS, { more: travelMicros(packed) });
      await this.#step(owner, id, 'boot', BOOT_MICROS);
      if (packed !== undefined) made.files = await this.#unpack(owner, id, packed);
    } catch (error) {
      this.#starting.delete(id);
      throw error;
    }
    // One that was destroyed meanwhile fails at its first use.
    if (this.#starting.delete(id)) {
      this.#running.set(id, made);
      this.#host.emit(owner, { type: 'sandbox', sandbox: id, operation: 'create', outcome: 'ok' });
    }
    return {
      id,
      run: (command) => this.#run(owner, made, command),
      pause: () => this.#change(owner, made, 'pause', 'ready', 'paused'),
      resume: () => this.#change(owner, made, 'resume', 'paused', 'ready'),
      pack: (bytesMax) => this.#pack(owner, made, bytesMax),
      destroy: () => this.#destroy(owner, id),
    };
  }

  async #unpack(owner: Incarnation, id: string, packed: Bytes): Promise<Map<string, string>> {
    await this.#step(owner, id, 'unpack', SHORT_MICROS);
    const files = unpack(packed);
    if (files === undefined) throw this.#failure(owner, id, 'unpack', 'damaged', 'these bytes are not packed files');
    return files;
  }

  /** Throws unless the sandbox runs and is in this state. */
  #expect(owner: Incarnation, { id, state }: Simulated, operation: string, expected: Simulated['state']): void {
    if (!this.#running.has(id)) throw this.#failure(owner, id, operation, 'ended', 'it has ended');
    if (state === expected) return;
    throw this.#failure(owner, id, operation, state === 'paused' ? 'paused' : 'busy', `it is ${state}, not ${expected}`);
  }

  async #change(
    owner: Incarnation,
    sandbox: Simulated,
    operation: 'pause' | 'resume',
    from: Simulated['state'],
    to: Simulated['state'],
  ): Promise<void> {
    this.#expect(owner, sandbox, operation, from);
    await this.#step(owner, sandbox.id, operation, SHORT_MICROS);
    this.#expect(owner, sandbox, operation, from);
    sandbox.state = to;
    this.#host.emit(owner, { type: 'sandbox', sandbox: sandbox.id, operation, outcome: 'ok' });
  }

  async #run(owner: Incarnation, asked: Simulated, given: SandboxCommand): Promise<SandboxResult> {
    const command = checkedCommand(given);
    const program = findProgram(command.program);
    if (program === undefined) throw this.#failure(owner, asked.id, 'run', 'unknown-program', `the image has no ${command.program}`);
    this.#expect(owner, asked, 'run', 'ready');
    asked.state = 'busy';
    try {
      return await this.#started(owner, asked, command);
    } finally {
      asked.state = 'ready';
    }
  }

  async #started(owner: Incarnation, asked: Simulated, command: SandboxCommand): Promise<SandboxResult> {
    const { program, args = [], input = NOTHING, timeoutMicros, outputBytesMax } = command;
    const given = new Uint8Array(input);
    const wasm = isWasm(program);
    const startVerdict = await this.#step(owner, asked.id, 'start', SHORT_MICROS, { code: 'not-started', wasm });
    const others = [...this.#running.values()].filter(({ id }) => id !== asked.id);
    const sandbox = startVerdict?.kind === 'misdirect' && others.length > 0 ? this.#chance.pick(others) : asked;
    if (startVerdict?.kind === 'evict') this.#compiled.clear();
    if (wasm && !this.#compiled.has(program)) {
      await this.#step(owner, sandbox.id, 'compile', COMPILE_MICROS, { code: 'not-started', wasm });
      this.#compiled.add(program);
    }
    if (wasm) await this.#step(owner, sandbox.id, 'instantiate', SHORT_MICROS, { code: 'not-started', wasm });
    if (!this.#running.has(sandbox.id)) throw this.#failure(owner, sandbox.id, 'run', 'ended', 'it has ended');
    sandbox.commands += 1;
    const { commands } = sandbox;
    const verdict = this.#ask('run', wasm);
    const outcome = findProgram(program)?.({ args, input: given, outputBytesMax, files: sandbox.files, random: this.#chance });
    const micros = verdict?.kind === 'hang' ? undefined : outcome?.micros;
    await this.#wait(owner, [0, 0], Math.min(micros ?? timeoutMicros, timeoutMicros));
    if (verdict?.kind === 'end') {
      this.#running.delete(sandbox.id);
      this.#host.emit(owner, { type: 'sandbox', sandbox: sandbox.id, operation: 'run', outcome: 'gone' });
    }
    if (!this.#running.has(sandbox.id)) throw this.#failure(owner, sandbox.id, 'run', 'ended', 'it has ended');
    if (micros === undefined || micros >= timeoutMicros) {
      throw this.#failure(owner, sandbox.id, 'run', 'timeout', `${program} has not ended within ${timeoutMicros} µs`);
    }
    const output = utf8.encode(outcome?.output);
    const errors = utf8.encode(outcome?.errors);
    if (output.length + errors.length > outputBytesMax) {
      throw this.#failure(owner, sandbox.id, 'run', 'too-large', `${program} has written more than ${outputBytesMax} bytes`);
    }
    const exitCode = verdict?.kind === 'fail' ? ABORTED : (outcome?.exitCode ?? 0);
    this.#host.emit(owner, { type: 'sandbox', sandbox: sandbox.id, operation: 'run', outcome: `exit ${exitCode}` });
    return { sandbox: sandbox.id, commands, exitCode, output, errors };
  }

  async #pack(owner: Incarnation, sandbox: Simulated, bytesMax: number): Promise<PackedFiles> {
    this.#expect(owner, sandbox, 'pack', 'ready');
    const verdict = await this.#step(owner, sandbox.id, 'pack', SHORT_MICROS);
    this.#expect(owner, sandbox, 'pack', 'ready');
    const { commands } = sandbox;
    const bytes = utf8.encode(JSON.stringify([...sandbox.files]));
    const size = bytes.length + (verdict?.kind === 'grow' ? verdict.bytes : 0);
    if (size > bytesMax) {
      throw this.#failure(owner, sandbox.id, 'pack', 'too-large', `its files take ${size} bytes, more than the ${bytesMax} allowed`);
    }
    const digest = sha256(bytes).toHex();
    const sent = await this.#step(owner, sandbox.id, 'send', SHORT_MICROS, { more: travelMicros(bytes) });
    if (sent?.kind === 'garble') bytes[this.#chance.int(bytes.length)] = 0x30 + this.#chance.int(10);
    this.#host.emit(owner, { type: 'sandbox', sandbox: sandbox.id, operation: 'pack', outcome: 'ok' });
    return { bytes, sha256: digest, commands };
  }

  async #destroy(owner: Incarnation, id: string): Promise<void> {
    if (!this.#running.has(id) && !this.#starting.has(id)) return;
    const verdict = await this.#step(owner, id, 'destroy', SHORT_MICROS);
    const outcome = verdict?.kind === 'phantom' ? 'ok, but it is still there' : 'gone';
    if (outcome === 'gone' && !this.#starting.delete(id)) this.#running.delete(id);
    this.#host.emit(owner, { type: 'sandbox', sandbox: id, operation: 'destroy', outcome });
  }
}

/** Exit code of a program that was ended by signal 6, as a failed assertion does. */
const ABORTED = 128 + 6;

const hostAfter = (verdict: SandboxVerdict | undefined): SandboxHost => {
  if (verdict?.kind !== 'replace') return HOST;
  const { architecture = HOST.architecture, imageVersion = HOST.image.version } = verdict;
  return { ...HOST, architecture, image: { ...HOST.image, version: imageVersion } };
};

const travelMicros = (bytes: Bytes): Micros => Math.floor((bytes.length * 1_000) / BYTES_PER_MILLISECOND);

const isFile = (entry: unknown): entry is [string, string] =>
  Array.isArray(entry) && entry.length === 2 && entry.every((part) => typeof part === 'string');

/** Undefined for bytes that are no packed files. */
function unpack(bytes: Bytes): Map<string, string> | undefined {
  try {
    const files: unknown = JSON.parse(new TextDecoder().decode(bytes));
    return Array.isArray(files) && files.every(isFile) ? new Map(files) : undefined;
  } catch {
    return undefined;
  }
}
