/**
 * What `stat` reports about a file or directory beside its length. The latest values survive a crash, which a journal permits: it may commit
 * them at any moment.
 */
import type { Micros } from '../../core/ports.js';

/** The user and group of all programs and their files. */
export const USER = 1_000;

export interface Attributes {
  /** Unlike any other on the disk. */
  readonly number: number;
  /** Permissions, without the bits of the type. Nothing enforces them. */
  permissions: number;
  user: number;
  group: number;
  /** Wall times of the last read, the last change of the content, the last change of anything, and the creation. */
  accessed: Micros;
  modified: Micros;
  changed: Micros;
  readonly created: Micros;
  /** The target of a symbolic link; undefined for anything else. */
  readonly target: string | undefined;
}
