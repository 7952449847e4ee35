/** No flag sets the options of a built-in scenario, so advice about them is only for scenarios that users write. */
import type { Caveat } from './run.js';

export interface AdvisedCaveat extends Caveat {
  /** A sentence that names an option or a method of a scenario. It follows `text`. */
  readonly optionAdvice?: string;
}

export const caveatFor = ({ optionAdvice, ...caveat }: AdvisedCaveat, isBuiltIn: boolean): Caveat =>
  isBuiltIn || optionAdvice === undefined ? caveat : { ...caveat, text: `${caveat.text} ${optionAdvice}` };
