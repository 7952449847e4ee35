/** The effects that each verdict can have. Where there are several, the fault says which: a dropped message may be part of a partition. */
import type { FaultEffect } from './fault-effects.js';
import type { Seam, Seams, SeamVerdict } from './seams.js';

type Effects = readonly [FaultEffect, ...FaultEffect[]];

const VERDICT_EFFECTS: { readonly [S in Seam]: Readonly<Record<Seams[S][1]['kind'], Effects>> } = {
  packet: {
    drop: ['message-loss', 'partition'],
    delay: ['delay'],
    duplicate: ['duplicate'],
    corrupt: ['bad-data'],
    truncate: ['bad-data'],
    misdeliver: ['bad-data'],
    throttle: ['delay'],
    hold: ['delay', 'pause'],
  },
  disk: {
    fail: ['io-error'],
    delay: ['delay'],
    hold: ['delay'],
    short: ['short-io'],
    phantom: ['disk-damage'],
    misdirect: ['disk-damage'],
    stale: ['disk-damage'],
    'fail-and-forget': ['io-error'],
    crash: ['kill'],
  },
  database: { delay: ['delay'], fail: ['service-error'], hold: ['delay'], crash: ['kill'] },
  service: {
    fail: ['service-error'],
    status: ['service-error'],
    delay: ['delay'],
    garble: ['bad-data'],
    answer: ['bad-data'],
    inflate: ['bad-data'],
    duplicate: ['duplicate'],
  },
  connection: { fail: ['connection-error'] },
  sql: {
    refuse: ['service-error'],
    terminate: ['connection-error', 'service-error'],
    delay: ['delay'],
    'lose-response': ['connection-error'],
  },
  redis: { delay: ['service-error'], refuse: ['service-error'] },
  aws: { fail: ['service-error'], delay: ['delay'], duplicate: ['duplicate'] },
  sandbox: {
    fail: ['service-error'],
    hang: ['service-error'],
    end: ['service-error'],
    garble: ['bad-data'],
    grow: ['service-error'],
    misdirect: ['bad-data'],
    phantom: ['service-error'],
    evict: ['delay'],
    replace: ['other-settings'],
  },
  timer: { late: ['delay'], early: ['clock'] },
  step: { crash: ['kill'], delay: ['delay'] },
  schedule: { choose: ['delay'] },
};

/** The effects of a verdict of a fault that declares these, without side effects. If it declares none that fits, the usual one. */
export function effectsOfVerdict(seam: Seam, { kind }: SeamVerdict, declared: readonly FaultEffect[] = []): readonly FaultEffect[] {
  const ofSeam: Readonly<Record<string, Effects | undefined>> = VERDICT_EFFECTS[seam];
  const possible: readonly FaultEffect[] = ofSeam[kind] ?? [];
  const fitting = possible.filter((effect) => declared.includes(effect));
  return fitting.length > 0 ? fitting : possible.slice(0, 1);
}

/** Whether the verdict may also have the side effect `unsynced-loss`. */
export const losesUnsynced = ({ kind }: SeamVerdict): boolean => kind === 'crash' || kind === 'fail-and-forget';
