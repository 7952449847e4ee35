/**
 * `async_hooks.createHook` for one process. Node's hooks see the whole thread, so these ignore what other processes do, and end with their own.
 * Node reports `destroy` at real times, mostly after a garbage collection. Here it follows only `emitDestroy` and the end of an HTTP parser.
 */
import nodes, { AsyncResource, type AsyncHook, type HookCallbacks } from 'node:async_hooks';
import type { EventEmitter } from 'node:events';
import type { RunningProcess } from '../../core/environment.js';
import { running as runningNow } from '../../sim/guard/gate.js';
import { atEndOfRun } from './patches.js';

/** What the resource of an HTTP parser says about its user. */
interface ParserResource {
  readonly socket?: EventEmitter;
  readonly req?: EventEmitter;
}

const PARSERS: ReadonlySet<string> = new Set(['HTTPINCOMINGMESSAGE', 'HTTPCLIENTREQUEST']);

export function asyncHooksModule(running: RunningProcess): object {
  const { ambient } = running;
  const enabled = new Map<AsyncHook, HookCallbacks>();
  const disableAll = (): void => {
    for (const hook of enabled.keys()) hook.disable();
  };
  running.onEnded(disableAll);
  if (running.isAlive()) running.onEnded(atEndOfRun(disableAll));

  const destroyLater = (id: number, hooks: Iterable<AsyncHook>): void => {
    const waiting = [...hooks].filter((hook) => enabled.get(hook)?.destroy !== undefined);
    if (waiting.length > 0) ambient.after(0, () => waiting.forEach((hook) => enabled.get(hook)?.destroy?.call(hook, id)));
  };

  function createHook(callbacks: HookCallbacks): AsyncHook {
    // Checks the argument.
    nodes.createHook(callbacks);
    const own = (name: Exclude<keyof HookCallbacks, 'destroy' | 'trackPromises'>): object => {
      const call = (...args: unknown[]): void => {
        if (runningNow() !== ambient) return;
        if (name === 'init' && PARSERS.has(args[1] as string)) {
          const { req, socket } = args[3] as ParserResource;
          (req ?? socket)?.once('close', () => destroyLater(args[0] as number, [hook]));
        }
        Reflect.apply(Reflect.get(callbacks, name) as () => void, hook, args);
      };
      return callbacks[name] === undefined ? {} : { [name]: call };
    };
    const real = nodes.createHook({ ...own('init'), ...own('before'), ...own('after'), ...own('promiseResolve') });
    const hook: AsyncHook = {
      enable() {
        if (running.isAlive()) enabled.set(hook, callbacks);
        if (running.isAlive()) real.enable();
        return hook;
      },
      disable() {
        enabled.delete(hook);
        real.disable();
        return hook;
      },
    };
    return hook;
  }

  class OwnResource extends AsyncResource {
    /** Node's own classes extend the original. */
    static override [Symbol.hasInstance](value: unknown): boolean {
      return Function.prototype[Symbol.hasInstance].call(this === OwnResource ? AsyncResource : this, value);
    }

    override emitDestroy(): this {
      destroyLater(this.asyncId(), enabled.keys());
      return super.emitDestroy();
    }
  }

  return { ...nodes, createHook, AsyncResource: Object.defineProperty(OwnResource, 'name', { value: 'AsyncResource' }) };
}
