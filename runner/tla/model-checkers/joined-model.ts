/** Rewrites a spec as one module with one declaration of variables, which state graphs and trace modules need. */
import type { Model } from '../../../src/core/tla.js';
import { ModelCheckError } from './model-check-error.js';
import { type Declaration, type Outline, outlineOf } from './tla/outline.js';
import { TlaSyntaxError } from './tla/tokens.js';

/** The modules that it extends are copied into it. A model that needs no change keeps its text, and so its line numbers. Throws ModelCheckError. */
export function joinedModel(model: Model): Model {
  const { others = [], ...main } = model;
  const standard = new Set<string>();
  const variables: string[] = [];
  const bodies: string[] = [];
  const seen = new Set([model.module]);
  const join = ({ module, source }: Pick<Model, 'module' | 'source'>): Outline => {
    const outline = outlined(module, source);
    for (const name of outline.extended?.names ?? []) {
      if (seen.has(name)) continue;
      seen.add(name);
      const other = others.find((one) => one.module === name);
      if (other === undefined) standard.add(name);
      else join(other);
    }
    variables.push(...outline.variables.flatMap(({ names }) => names));
    bodies.push(bodyOf(source, outline));
    return outline;
  };
  const own = join(model);
  if (bodies.length === 1 && own.variables.length <= 1) return model;
  const lines = [
    `---- MODULE ${model.module} ----`,
    ...(standard.size === 0 ? [] : [`EXTENDS ${[...standard].join(', ')}`]),
    `VARIABLES ${variables.join(', ')}`,
    ...bodies,
    '====',
    '',
  ];
  const instantiated = others.filter(({ module }) => !seen.has(module));
  return { ...main, source: lines.join('\n'), ...(instantiated.length === 0 ? {} : { others: instantiated }) };
}

function outlined(module: string, source: string): Outline {
  try {
    return outlineOf(source);
  } catch (error) {
    throw error instanceof TlaSyntaxError ? new ModelCheckError('parse', `${module}.tla: ${error.message}`) : error;
  }
}

function bodyOf(source: string, { begin, end, extended, variables }: Outline): string {
  const removed: readonly Declaration[] = [...(extended === undefined ? [] : [extended]), ...variables];
  const starts = [begin, ...removed.map(({ to }) => to)];
  return starts.map((from, at) => source.slice(from, removed[at]?.from ?? end)).join('');
}
