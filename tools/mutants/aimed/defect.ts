/** A defect of the runtime that tools plant as known bugs are planted. */
import type { Edit } from '../../../src/core/known-bug.js';

export interface Defect extends Edit {
  readonly defect: string;
  /** Other places in the same file. */
  readonly further?: readonly Omit<Edit, 'file'>[];
}

export const editsOf = ({ file, original, replacement, further = [] }: Defect): readonly Edit[] =>
  [{ original, replacement }, ...further].map((edit) => ({ file, ...edit }));
