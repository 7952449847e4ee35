/** Turns the specs that users name, by paths and a mapping, into the mappings that runs are checked with. */
import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import type { LoggedSpec, Mapping, SpecOptions } from '../../src/core/mapping.js';
import type { ProgramEvent } from '../../src/core/ports.js';
import type { Scenario } from '../../src/core/scenario.js';
import type { Model } from '../../src/core/tla.js';
import { UsageError } from '../../src/core/usage-error.js';
import { checkSpec } from '../../src/simulation-api/given-specs.js';
import { definitionsOf } from './follow/definitions.js';
import { MODEL_VALUE, modelValuesIn } from './follow/followed-spec.js';
import { loggedSteps, withCheckedState } from './logged-steps.js';
import { joinedModel } from './model-checkers/joined-model.js';
import { ModelCheckError } from './model-checkers/model-check-error.js';
import { readModel } from './model-checkers/model-file.js';
import { parseConfig, quotedNamesTag } from './model-checkers/tla-config.js';

/** The mapping of each result of `loadSpec`. */
export const loadedMappings = new WeakMap<object, Mapping>();

/** Trackers are kept for each mapping, so a spec must always give the same one. */
const named = new WeakMap<object, Mapping>();

/** Reads the files of a spec. Throws UsageError when one is missing. @param caller names the options in errors. */
export function mappingOf<Body extends ProgramEvent>(
  caller: string,
  options: SpecOptions<Body> | LoggedSpec,
): Mapping & { readonly model: Model } {
  checkSpec(caller, options);
  const { module: path, config, allowEmptyRuns = false } = options;
  try {
    const written = readModel(path, config);
    const whole = joinedModel(written);
    const { invariants } = parseConfig(whole.config, whole.configName);
    const model = withStrings(whole);
    const { byName, variables } = definitionsOf(written);
    const mapping =
      options.mapping === undefined
        ? { ...loggedSteps(model.module, { byName, variables }), hidden: options.hidden ?? [], readsLog: true }
        : withCheckedState(options.mapping, variables);
    return { module: model.module, hidden: [], ...mapping, model, written, invariants, mustObserve: !allowEmptyRuns };
  } catch (error) {
    throw error instanceof ModelCheckError ? new UsageError(error.message) : error;
  }
}

/** The spec with absolute paths. They start beside the first of these files that has the module, or else in the working directory. */
export function located<Spec extends SpecOptions | LoggedSpec>(spec: Spec, files: readonly (string | undefined)[]): Spec {
  const directories = [...files.flatMap((file) => (file === undefined ? [] : dirname(file))), process.cwd()];
  const directory = directories.find((one) => existsSync(resolve(one, spec.module))) ?? directories[0] ?? '';
  const config = spec.config === undefined ? {} : { config: resolve(directory, spec.config) };
  return { ...spec, module: resolve(directory, spec.module), ...config };
}

/** The mappings for the `specs` of a scenario. Throws UsageError. @param file the module that exports it */
export const namedMappings = ({ summary, specs = [], declaredIn }: Scenario, file?: string): readonly Mapping[] =>
  specs.map((spec) => {
    const mapping = named.get(spec) ?? mappingOf(`a spec of '${summary}'`, located(spec, [declaredIn, file]));
    named.set(spec, mapping);
    return mapping;
  });

/** The model with strings for model values, because states and arguments are plain JSON, and without invariants, which could end the search. */
function withStrings(model: Model): Model {
  const { specification, init, next, constants, searchOptions } = parseConfig(model.config, model.configName);
  const quoted = constants.map((line) => line.replaceAll(MODEL_VALUE, (all, value?: string) => (value === undefined ? all : `"${value}"`)));
  const config = [
    quotedNamesTag([...new Set(modelValuesIn(constants.join('\n')))]),
    ...(specification === undefined ? [`INIT ${init ?? 'Init'}`, `NEXT ${next ?? 'Next'}`] : [`SPECIFICATION ${specification}`]),
    ...(quoted.length === 0 ? [] : ['CONSTANTS', ...quoted.map((line) => `    ${line}`)]),
    'CHECK_DEADLOCK FALSE',
    ...searchOptions,
    '',
  ].join('\n');
  return { ...model, config };
}
