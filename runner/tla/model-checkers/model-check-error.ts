/** The reasons why a model checker gives no verdict. */
export type ModelCheckErrorCode =
  /** The module has a syntax error. */
  | 'parse'
  /** The configuration does not fit the module. */
  | 'config'
  /** An expression cannot be evaluated. */
  | 'evaluation'
  | 'violated'
  | 'states-bound'
  | 'time-bound'
  | 'memory-bound'
  /** This engine lacks the feature. */
  | 'unsupported'
  | 'engine-failed'
  /** Its process was ended from outside. */
  | 'killed'
  | 'jar-missing'
  | 'jar-invalid'
  | 'java-missing'
  | 'java-too-old';

/** A model checker gave no verdict. The message says why. */
export class ModelCheckError extends Error {
  override readonly name = 'ModelCheckError';
  constructor(
    readonly code: ModelCheckErrorCode,
    message: string,
  ) {
    super(message);
  }
  /** Whether the machine lacks something, and the model is not the reason. */
  get environment(): boolean {
    return ['jar-missing', 'jar-invalid', 'java-missing', 'java-too-old'].includes(this.code);
  }
}

export const memoryBound = (megabytes: number): ModelCheckError =>
  new ModelCheckError('memory-bound', `the embedded model checker needs more than ${megabytes} MB; check a smaller model`);
