/**
 * One server process. PGlite has unrolled PostgreSQL's main loop, so an idle backend has no stack and is only an image of private memory. Apart from
 * effects, everything in `#call` must do the same when it is replayed.
 */
import type { Micros, Timer } from '../../../core/ports.js';
import { UsageError } from '../../../core/usage-error.js';
import { EMSCRIPTEN_PID } from '../binary/edits.js';
import { sync, terminate } from '../messages.js';
import { CallLog, RECORDED_BYTES_MAX, WAKES_MAX } from './call-log.js';
import type { Machine, ProcessImage } from './machine.js';
import type { Image } from './image.js';
import { EXIT_AFTER_ERROR } from './postmaster.js';
import { Exit, type Range } from './system-calls.js';
import { type Client, SOCKET_SETTINGS, type SocketSettings, type World } from './world.js';

export const SIGNAL = { interrupt: 2, alarm: 14, terminate: 15, latch: 23 } as const;
/** The seed delays a woken backend by one of these, and so orders those that wake together. */
const WAKE_MICROS = [100, 250, 500, 1_000, 2_000];
/**
 * Bytes at the top of the stack that calls leave alone. PGlite recognizes the `longjmp` to the main loop by the address of the frame that set it
 * up, so no later frame may have that address.
 */
const KEPT_STACK = { start: 1 << 16, loop: 1 << 17 } as const;
const LATCH_OWNER_OFFSET = 12;
const PRNG_STATE_BYTES = 16;
const STARTUP_DATA_BYTES = 24;
const CMD_SELECT = 1;
/** Of `p_sourcetext` in a `ParseState`. */
const SOURCE_TEXT_OFFSET = 4;
const PG_BLOCKING_PIDS_OID = 2_561;
const FMGR_INFO_BYTES = 64;
const NAME_BYTES = 64;
/** Offsets in an `ArrayType` with one dimension. */
const ARRAY = { dimensions: 4, length: 16, elements: 24 } as const;
const SETTING_NAMES = SOCKET_SETTINGS.map((name) => [name, Buffer.from(`${name}\0`)] as const);
const NO_INPUT: Buffer = Buffer.alloc(0);

/** Thrown through WebAssembly. They are made once, because a stack trace costs more than the switch. */
const [WAITS, IS_IDLE] = [new Error('the backend waits'), new Error('the backend is idle')];

interface Wake {
  readonly shared: Image;
  readonly signals: readonly number[];
  readonly isLate: boolean;
}

/** What a backend needs of its server. */
export interface Scheduler {
  readonly machine: Machine;
  readonly world: World;
  /** Lets the backend run until it is idle, waits or exits. */
  run(backend: Backend): void;
}

export class Backend {
  readonly pid: number;
  readonly client: Client;
  /** See `Heaps`. */
  readonly heapSlot: number;
  readonly #scheduler: Scheduler;
  readonly #machine: Machine;
  readonly #parent: ProcessImage;
  #image: ProcessImage;
  #isNew = true;
  #isClosed = false;
  #input = NO_INPUT;
  #output: Buffer[] = [];
  readonly #signals = new Set<number>();
  /** Set while a call runs or waits. */
  #log: CallLog | undefined;
  #waitsForInput = false;
  #isLate = false;
  #blockers: readonly number[] = [];
  #settings: SocketSettings | undefined;
  #isInspecting = false;
  #wake: Timer | undefined;
  #timeout: Timer | undefined;
  #alarm: Timer | undefined;

  constructor(scheduler: Scheduler, pid: number, heapSlot: number, image: ProcessImage, client: Client) {
    this.#scheduler = scheduler;
    this.#machine = scheduler.machine;
    this.pid = pid;
    this.heapSlot = heapSlot;
    this.#parent = image;
    this.#image = image;
    this.client = client;
  }

  write(messages: Buffer): void {
    // PGlite's backend says that it is ready only after a Sync.
    const greeted = this.#isNew && this.#log === undefined ? messages.readInt32BE(0) : undefined;
    const parts = greeted === undefined ? [messages] : [messages.subarray(0, greeted), sync(), messages.subarray(greeted)];
    this.#input = Buffer.concat([this.#input, ...parts]);
    if (this.#log === undefined || this.#waitsForInput) this.#scheduler.run(this);
  }

  close(): void {
    this.#isClosed = true;
    if (this.#log === undefined || this.#waitsForInput) this.#scheduler.run(this);
  }

  /** The backend handles it a little later. */
  signal(signal: number): void {
    const { world } = this.#scheduler;
    if (signal !== SIGNAL.latch) this.#signals.add(signal);
    this.#wake ??= world.after(world.random.pick(WAKE_MICROS), () => this.#scheduler.run(this));
  }

  /** The backend handles it now. */
  interrupt(signal: number): void {
    this.#signals.add(signal);
    this.#scheduler.run(this);
  }

  /** For the scheduler. Returns whether the process has exited. */
  step(): boolean {
    const machine = this.#machine;
    this.#wake?.cancel();
    this.#timeout?.cancel();
    this.#wake = undefined;
    if (this.#log === undefined) this.#log = new CallLog(machine.memory, machine.shared.update());
    else {
      this.#log.wake('wake', { shared: machine.shared.save(), signals: this.#takeSignals(), isLate: this.#isLate } satisfies Wake);
      machine.shared.load(this.#log.shared);
    }
    this.#isLate = false;
    this.#waitsForInput = false;
    machine.load(this.#image, this.#parent);
    try {
      this.#call();
    } catch (thrown) {
      if (thrown === WAITS) return false;
      if (!(thrown instanceof Exit)) throw thrown;
      this.#alarm?.cancel();
      return true;
    }
    this.#readSettings();
    this.#image = machine.save();
    this.#isNew = false;
    this.#log = undefined;
    return false;
  }

  /** Tells the client what the last step has produced. */
  report(): void {
    const [output, blockers] = [this.#output, this.#blockers];
    [this.#output, this.#blockers] = [[], []];
    if (this.#settings !== undefined) this.client.configure?.(this.#settings);
    if (output.length > 0) this.client.data(Buffer.concat(output));
    if (blockers.length > 0) this.client.blocked?.(blockers);
  }

  // The following are called from inside the running backend.

  effect<T>(name: string, work: () => T, outputs?: (result: T) => readonly Range[]): T {
    return this.#log === undefined || this.#isInspecting ? work() : this.#log.effect(name, work, outputs);
  }

  /** True if the time is over. */
  wait(ms: number): boolean {
    const { shared, signals, isLate } = this.effect('wake', () => this.#suspend(ms));
    this.#machine.shared.load(shared);
    for (const signal of signals) this.raise(signal);
    return isLate;
  }

  raise(signal: number): void {
    this.#machine.call('kill', EMSCRIPTEN_PID, signal);
  }

  setAlarm(ms: number): void {
    this.#alarm?.cancel();
    this.#alarm = ms > 0 ? this.#scheduler.world.after(Math.ceil(ms * 1_000), () => this.interrupt(SIGNAL.alarm)) : undefined;
  }

  receive(at: number, bytesMax: number): number {
    const { memory, addresses } = this.#machine;
    const isBetweenCommands = memory.bytes[addresses.variables.DoingCommandRead] === 1;
    for (;;) {
      const bytes = this.effect('receive', () => this.#takeInput(bytesMax, isBetweenCommands));
      if (bytes !== undefined) {
        memory.write(at, bytes);
        return bytes.length;
      }
      if (isBetweenCommands) throw IS_IDLE;
      this.wait(-1);
    }
  }

  send(at: number, length: number): number {
    this.effect('send', () => void this.#output.push(this.#machine.memory.copyOf(at, length)));
    return length;
  }

  /** A real statement takes time, in which others commit what its snapshot does not show. */
  startExecutor(query: number, flags: number): void {
    const { memory, exports } = this.#machine;
    this.#letOthersRun(() => this.client.delayMicros?.(memory.word(query) !== CMD_SELECT));
    exports.standard_ExecutorStart(query, flags);
  }

  /** The statements of functions and triggers have another source than the client's query string. */
  analyzed(parseState: number): void {
    const { memory, exports } = this.#machine;
    const isOfClient = memory.word(parseState + SOURCE_TEXT_OFFSET) === memory.word(exports.debug_query_string.value);
    if (isOfClient) this.#letOthersRun(() => this.client.pauseMicros?.());
  }

  #letOthersRun(microsOf: () => Micros | undefined): void {
    const { memory, exports } = this.#machine;
    const micros = this.effect('delay', () => (this.#log?.canWait === true && microsOf()) || 0);
    if (micros === 0) return;
    this.wait(micros / 1_000);
    if (memory.word(exports.InterruptPending.value) !== 0) exports.ProcessInterrupts();
  }

  #call(): void {
    const machine = this.#machine;
    const { exports, memory } = machine;
    machine.resetStack(KEPT_STACK.loop);
    if (this.#isNew) this.#serve(() => this.#start());
    else {
      for (const signal of this.effect('signals', () => this.#takeSignals())) this.raise(signal);
      this.#serve(() => undefined);
    }
    // It was thrown out of reading a command, and begins that again at its next call.
    const { PqCommReadingMsg, QueryCancelHoldoffCount } = machine.addresses.variables;
    memory.write(PqCommReadingMsg, [0]);
    memory.setWord(QueryCancelHoldoffCount, 0);
    if (!this.effect('closed', () => this.#isClosed)) return;
    // PGlite ignores Terminate while it is active.
    exports.pgl_setPGliteActive(0);
    this.effect('terminate', () => {
      this.#input = terminate();
    });
    exports.PostgresMainLoopOnce();
  }

  /** The main loop, until it finds no message to read. */
  #serve(first: () => void): void {
    const machine = this.#machine;
    for (let next = first; ; ) {
      try {
        next();
        for (;;) machine.exports.PostgresMainLoopOnce();
      } catch (thrown) {
        machine.resetStack(KEPT_STACK.loop);
        if (thrown === IS_IDLE) return;
        if (!(thrown instanceof Exit) || thrown.status !== EXIT_AFTER_ERROR) throw thrown;
        next = () => machine.exports.PostgresMainLongJmp();
      }
    }
  }

  /** What the child of a postmaster does after `fork`. */
  #start(): void {
    const machine = this.#machine;
    const { memory, exports } = machine;
    machine.heaps.continueIn(this.heapSlot);
    memory.setWord(exports.MyProcPid.value, this.pid);
    memory.setWord(memory.word(exports.MyLatch.value) + LATCH_OWNER_OFFSET, this.pid);
    const seed = this.effect('seed', () => this.#scheduler.world.random.bytes(PRNG_STATE_BYTES));
    memory.write(exports.pg_global_prng_state.value, seed);
    machine.resetStack(KEPT_STACK.start);
    machine.call('BackendMain', exports.calloc(1, STARTUP_DATA_BYTES), STARTUP_DATA_BYTES);
  }

  #takeSignals(): number[] {
    const signals = [...this.#signals];
    this.#signals.clear();
    return signals;
  }

  /** Undefined if there is none yet. Empty for the end of the connection inside a command, such as COPY. */
  #takeInput(bytesMax: number, isBetweenCommands: boolean): Buffer | undefined {
    const bytes = this.#input.subarray(0, bytesMax);
    this.#input = this.#input.subarray(bytes.length);
    if (bytes.length > 0 || (this.#isClosed && !isBetweenCommands)) return bytes;
    this.#waitsForInput = !isBetweenCommands;
    return undefined;
  }

  #suspend(ms: number): Wake {
    if (this.#log?.canWait !== true) {
      throw new UsageError(
        `postgres() cannot continue a statement that waits more than ${WAKES_MAX} times, or after it has read ${RECORDED_BYTES_MAX >> 20} MB. ` +
          'If it is a loop with pg_sleep(), let it sleep longer, or move the loop to the client',
      );
    }
    if (ms >= 0) {
      this.#timeout = this.#scheduler.world.after(Math.ceil(ms * 1_000), () => {
        this.#isLate = true;
        this.#scheduler.run(this);
      });
    } else if (!this.#waitsForInput && this.client.blocked !== undefined) this.#blockers = this.#blockingPids();
    this.#readSettings();
    // The replay begins with shared memory as this call found it.
    this.#machine.shared.keep();
    throw WAITS;
  }

  /** The names go on the stack, which the call gets back. */
  #readSettings(): void {
    if (this.client.configure === undefined) return;
    const { exports, memory } = this.#machine;
    const stack = exports.emscripten_stack_get_current();
    const at = stack - NAME_BYTES;
    exports._emscripten_stack_restore(at);
    const entries = SETTING_NAMES.map(([name, bytes]) => {
      memory.write(at, bytes);
      return [name, memory.decimal(exports.GetConfigOption(at, 0, 0))];
    });
    exports._emscripten_stack_restore(stack);
    this.#settings = Object.fromEntries(entries) as SocketSettings;
  }

  /** Calls `pg_blocking_pids`. That is no part of the call: private memory is dropped after it, and a replay skips it. */
  #blockingPids(): number[] {
    const { exports, memory } = this.#machine;
    this.#isInspecting = true;
    const info = exports.calloc(1, FMGR_INFO_BYTES);
    exports.fmgr_info(PG_BLOCKING_PIDS_OID, info);
    const array = Number(exports.FunctionCall1Coll(info, 0, BigInt(this.pid)));
    this.#isInspecting = false;
    const length = memory.word(array + ARRAY.dimensions) === 0 ? 0 : memory.word(array + ARRAY.length);
    return [...new Set(Array.from({ length }, (_, nth) => memory.word(array + ARRAY.elements + 4 * nth)))];
  }

  /** Writes the shutdown checkpoint. The backend must be idle, and the only one. It cannot be used afterwards. */
  shutDownServer(): void {
    const machine = this.#machine;
    machine.load(this.#image);
    machine.resetStack(KEPT_STACK.loop);
    machine.memory.setWord(machine.addresses.variables.AuxProcessResourceOwner, machine.exports.ResourceOwnerCreate(0, 0));
    machine.call('ShutdownXLOG', 0, 0n);
  }
}
