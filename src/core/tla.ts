/** TLA+ models, values and steps as plain data. */

/** Members are distinct and sorted by their canonical text. */
export interface TlaSet {
  readonly $set: readonly TlaValue[];
}

/** A function whose domain is neither strings alone nor `1..n`; pairs sorted by the canonical text of the argument. */
export interface TlaFunction {
  readonly $fn: readonly (readonly [TlaValue, TlaValue])[];
}

/** A model value of the configuration. */
export interface TlaModelValue {
  readonly $model: string;
}

/** A record, or a function over strings. */
export interface TlaRecord {
  readonly [field: string]: TlaValue;
}

export type TlaValue = number | string | boolean | readonly TlaValue[] | TlaSet | TlaFunction | TlaModelValue | TlaRecord;

/** The value of each variable. */
export type TlaState = Readonly<Record<string, TlaValue>>;

/** A TLA+ module and one of its configurations, as source text. */
export interface Model {
  /** Name of the module; its file is `<module>.tla`. */
  readonly module: string;
  readonly source: string;
  /** File name of the configuration, for messages. */
  readonly configName: string;
  readonly config: string;
  /** Modules that it extends or instantiates, besides the standard ones. */
  readonly others?: readonly { readonly module: string; readonly source: string }[];
}

/** An action with its arguments. */
export interface ActionCall {
  readonly name: string;
  readonly args: readonly TlaValue[];
  /** As in TLA+: `ClaimRead("n1")`, or `LeaseEnds`. */
  readonly label: string;
}
