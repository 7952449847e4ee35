/**
 * Every edit of PGlite's `pglite.wasm`, and the addresses that it does not export. PGlite compiles PostgreSQL for one process, so its calls for
 * processes, signals and waiting do nothing. The edits hand these calls to JavaScript. `concurrent-build.ts` checks them on a new build.
 *
 * The binary has no names. A function is found by a string that it uses, a variable by the code that reads it. What is not found throws.
 */
import { Reader, unsigned } from '../../../wire/wasm-sections.js';
import { codeStart, type FunctionBody, i32Const, type WasmModule } from './wasm-module.js';

/** Edited code calls JavaScript through this import, which PostgreSQL never uses. It takes a `HOST_CALL` and three arguments. */
export const HOST_IMPORT = '__syscall_fchmodat2';
export const HOST_CALL = { kill: 0, poll: 1, sleep: 2, shmget: 3, shmat: 4, shmdt: 5, shmctl: 6 } as const;
/** What `getpid()` returns in Emscripten. The compiler has copied it into the callers. */
export const EMSCRIPTEN_PID = 42;

export interface Addresses {
  /** Slots of the function table, named as the C functions. `kill(EMSCRIPTEN_PID, signal)` raises the signal in the running process. */
  readonly functions: Readonly<Record<'kill' | 'BackendMain' | 'proc_exit' | 'ShutdownXLOG', number>>;
  /** Addresses of PostgreSQL's variables. */
  readonly variables: Readonly<
    Record<
      | 'MyClientSocket'
      | 'IsPostmasterEnvironment'
      | 'DoingCommandRead'
      | 'QueryCancelHoldoffCount'
      | 'PqCommReadingMsg'
      | 'AuxProcessResourceOwner'
      | 'on_shmem_exit_index'
      | 'before_shmem_exit_index',
      number
    >
  >;
}

const [CALL, END, LOCAL_GET] = [0x10, 0x0b, 0x20];
/** For patterns over code: `i32.const` with the address of a variable, and what is done with it. */
const VARIABLE = '\\x41([\\x80-\\xff]{3}[\\0-\\x7f])';
const [LOAD, LOAD_BYTE, SET_TRUE] = ['\\x28\\x02\\0', '\\x2d\\0\\0', '\\x41\\x01\\x3a\\0\\0'];
/** Signal handlers of PostgreSQL are wrapped by a function that is shorter than this. */
const WRAPPER_BYTES_MAX = 200;

const hex = (text: string): Buffer => Buffer.from(text.replaceAll(' ', ''), 'hex');
const escaped = (code: readonly number[]): string => code.map((byte) => `\\x${byte.toString(16).padStart(2, '0')}`).join('');

function found<T>(value: T | null | undefined, what: string): T {
  if (value === undefined || value === null || value === -1) throw new Error(`PGlite's binary has no ${what}`);
  return value;
}

/** The numbers that the groups of the pattern match in the code. */
function operands({ bytes }: FunctionBody, pattern: string): number[] {
  const [, ...groups] = found(new RegExp(pattern).exec(bytes.toString('latin1')), `code like ${pattern}`);
  return groups.map((group) => new Reader(Buffer.from(group, 'latin1')).number());
}

const operand = (body: FunctionBody, pattern: string): number => found(operands(body, pattern)[0], pattern);

function splice(body: FunctionBody, at: number, length: number, code: ArrayLike<number>): void {
  body.bytes = Buffer.concat([body.bytes.subarray(0, at), Uint8Array.from(code), body.bytes.subarray(at + length)]);
}

function replace(body: FunctionBody, before: Buffer, after: ArrayLike<number>): void {
  splice(body, found(body.bytes.indexOf(before), `code ${before.toString('hex')}`), before.length, after);
}

/** Edits the bodies of the module. */
export function editPostgres(module: WasmModule): Addresses {
  const { imports, bodies } = module;
  const [exports, globals, table, data] = [module.exports(), module.globals(), module.table(), module.data()];
  const byIndex = (index: number): FunctionBody => found(bodies[index - imports.length], `function ${index}`);
  const indexOf = (name: string): number => found(exports.get(name), name);
  const exported = (name: string): FunctionBody => byIndex(indexOf(name));
  const useOf = (text: string): Buffer => Buffer.from(i32Const(found(data.indexOf(`${text}\0`), `string '${text}'`)));
  const userOf = (text: string): FunctionBody => {
    const use = useOf(text);
    return found(
      bodies.find(({ bytes }) => bytes.includes(use)),
      `function that uses '${text}'`,
    );
  };
  const slotOf = (body: FunctionBody): number => found(table.indexOf(bodies.indexOf(body) + imports.length), 'slot for a function');
  const hostCall = (call: number, ...locals: readonly number[]): number[] => [
    ...i32Const(call),
    ...[0, 1, 2].flatMap((nth) => (locals[nth] === undefined ? i32Const(0) : [LOCAL_GET, locals[nth]])),
    CALL,
    ...unsigned(found(imports.indexOf(HOST_IMPORT), HOST_IMPORT)),
  ];
  const redirect = (name: string, call: number, ...locals: readonly number[]): void => {
    exported(name).bytes = Buffer.from([0, ...hostCall(call, ...locals), END]);
  };

  // 1. Each process has its own pid. Three places check that it equals getpid(): the comparison becomes `drop; i32.const`.
  const [equalsPid, differsFromPid, isTrue, isFalse] = [hex('412a 46'), hex('412a 47'), hex('1a 4101'), hex('1a 4100')];
  const procExit = userOf('proc_exit() called in child process');
  replace(procExit, equalsPid, isTrue);
  replace(userOf('ProcKill() called in child process'), equalsPid, isTrue);
  const ownPid = Buffer.from([...i32Const(found(globals[indexOf('MyProcPid')], 'MyProcPid')), ...hex('280200')]);
  for (const body of bodies.filter(({ bytes }) => bytes.length <= WRAPPER_BYTES_MAX)) {
    if (body.bytes.includes(Buffer.concat([ownPid, differsFromPid]))) replace(body, differsFromPid, isFalse);
    if (body.bytes.includes(Buffer.concat([ownPid, equalsPid]))) replace(body, equalsPid, isTrue);
  }

  // 2. kill() begins with `if (pid == 42) return raise(signal)`, which stays. It refuses every other pid, and now asks JavaScript.
  const raises = hex('00 2000 412a 46 0440 2001 10');
  const kill = found(
    bodies.find(({ bytes }) => raises.equals(bytes.subarray(0, raises.length))),
    'kill',
  );
  const refusal = found(kill.bytes.indexOf(hex('0f 0b'), raises.length), 'return in kill') + 2;
  splice(kill, refusal, kill.bytes.length - refusal - 1, hostCall(HOST_CALL.kill, 0, 1));

  // 3. Every wait for a lock, a latch or a time ends in poll(), which returns at once. In 0.6.3 it is `return count`, and was inlined.
  if (exported('pgl_poll').bytes.equals(hex('00 2001 0b'))) {
    const timeout = 1;
    replace(userOf('WaitEventSetWaitBlock'), hex('2000 28021c 1a 0240 2000 280204'), [
      ...hex('0240'),
      ...hostCall(HOST_CALL.poll, timeout),
    ]);
  } else redirect('pgl_poll', HOST_CALL.poll, 2);

  // 4. nanosleep() spins until the clock has moved, so nobody else would run.
  redirect('nanosleep', HOST_CALL.sleep, 0);

  // 5. PGlite takes shared memory from the heap, which is private to each process here.
  redirect('pgl_shmget', HOST_CALL.shmget, 0, 1, 2);
  redirect('pgl_shmat', HOST_CALL.shmat, 0);
  redirect('pgl_shmdt', HOST_CALL.shmdt);
  redirect('pgl_shmctl', HOST_CALL.shmctl, 0, 1, 2);

  // 6. There is no checkpointer to take requests for syncs, and DROP TABLE would wait for one. InitSync() gives a process its own list of them
  // unless IsUnderPostmaster is set, so it now reads that as false.
  const [isPostmasterEnvironment, isUnderPostmaster] = operands(
    exported('pgl_startPGlite'),
    `${VARIABLE}${SET_TRUE}${VARIABLE}${SET_TRUE}\\x10`,
  );
  const initSync = userOf('Pending ops context');
  const test = Buffer.from([...i32Const(found(isUnderPostmaster, 'IsUnderPostmaster')), ...hex('2d0000')]);
  const testAt = initSync.bytes.lastIndexOf(test, initSync.bytes.indexOf(useOf('Pending ops context')));
  splice(initSync, found(testAt, 'test in InitSync'), test.length, i32Const(0));

  // 7. The process that starts the server would shut it down when it exits. ShutdownXLOG(code) now begins with `if (code != 0) return`.
  const shutdown = userOf('ShutdownXLOG');
  splice(shutdown, codeStart(shutdown.bytes), 0, hex('2000 0440 0f 0b'));

  // 8. Every process inherits the exit handler that removes the lock file and tells the client that the server has shut down.
  userOf('UnlinkLockFiles').bytes = Buffer.from([0, END]);

  const backendMain = userOf('BackendInitialize');
  const loop = exported('PostgresMainLoopOnce');
  const sendsReady = escaped([CALL, ...unsigned(indexOf('PostgresSendReadyForQueryIfNecessary'))]);
  // HOLD_CANCEL_INTERRUPTS(); pq_startmsgread();
  const [holdoff, startsRead] = operands(loop, `${VARIABLE}\\x41\\1${LOAD}\\x41\\x01\\x6a\\x36\\x02\\0\\x10([\\x80-\\xff]*[\\0-\\x7f])`);
  return {
    functions: { kill: slotOf(kill), BackendMain: slotOf(backendMain), proc_exit: slotOf(procExit), ShutdownXLOG: slotOf(shutdown) },
    variables: {
      MyClientSocket: operand(backendMain, VARIABLE + LOAD),
      IsPostmasterEnvironment: found(isPostmasterEnvironment, 'IsPostmasterEnvironment'),
      DoingCommandRead: operand(loop, sendsReady + VARIABLE + SET_TRUE),
      QueryCancelHoldoffCount: found(holdoff, 'QueryCancelHoldoffCount'),
      PqCommReadingMsg: operand(byIndex(found(startsRead, 'pq_startmsgread')), VARIABLE + LOAD_BYTE),
      AuxProcessResourceOwner: operand(shutdown, VARIABLE + LOAD),
      on_shmem_exit_index: operand(exported('on_shmem_exit'), VARIABLE + LOAD),
      before_shmem_exit_index: operand(exported('before_shmem_exit'), VARIABLE + LOAD),
    },
  };
}
