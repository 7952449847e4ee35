/**
 * Contract of this folder: several machines run one storm. Each takes batches that no other machine has, and reads the results of all.
 * `join-storm.ts` joins one, `redis-storm.ts` implements it on `../queue/`, which `races` uses too.
 */
import type { z } from 'zod';
import type { Visits } from '../../tla/conformance/visits.js';
import type { BatchSource } from '../storm/batches.js';
import type { SeedResult } from '../storm/seed-result.js';

/** What one machine found, as the others read it. */
export interface SharedBatch {
  readonly machine: string;
  readonly results: readonly SeedResult[];
  readonly visits: readonly Visits[];
}

/** Every method but `leave` rejects with a UsageError when the connection to the other machines is lost. */
export interface SharedStorm extends BatchSource {
  /** Name of this machine and process. */
  readonly machine: string;
  /** Aborts when the connection is lost; its reason is the UsageError that explains it. */
  readonly lost: AbortSignal;
  /** Whether a machine has ended the storm for all. */
  readonly isStopped: boolean;
  /** Sends results of this machine to the others. */
  put(results: readonly SeedResult[], visits: readonly Visits[]): Promise<void>;
  /** Reads the results that the machines have sent since the last call. */
  sync(): Promise<void>;
  /** Ends the storm for all machines: they take no more batches. */
  stop(): Promise<void>;
  /**
   * One machine does `work` for all, and every machine gets its result. When that machine fails, another one does it. Resolves to undefined
   * when `work` does on this machine, and when this machine is interrupted.
   */
  once<T>(name: string, schema: z.ZodType<T>, work: () => Promise<T | undefined>): Promise<T | undefined>;
  /** Resolves to the machine that claimed this task first. No other machine takes over when that one fails. */
  claim(task: string): Promise<string>;
  /** Leaves the storm to the other machines. Never rejects. */
  leave(): Promise<void>;
}
