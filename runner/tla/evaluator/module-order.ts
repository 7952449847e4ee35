/** Parses the modules of a model in the order in which TLC reads them, since that is the order of its strings. */
import type { Model } from '../../../src/core/tla.js';
import { parseModule } from '../model-checkers/tla/parser.js';
import type { Module } from '../model-checkers/tla/syntax.js';
import type { Atoms } from './atoms.js';
import { STANDARD_MODULES } from './standard-modules.js';

interface Uses {
  readonly extended: readonly string[];
  readonly instantiated: readonly string[];
}

const namesBehind = ({ tokens }: Module, keyword: string): readonly string[] =>
  tokens.filter((_, at) => tokens[at - 1]?.text === keyword).map(({ text }) => text);

/** The modules that are not standard, by name. One that is missing is left out. Throws ModelCheckError. */
export function readModules(model: Model, atoms: Atoms): ReadonlyMap<string, Module> {
  const modules = new Map<string, Module>();
  const uses = new Map<string, Uses>();

  function read(name: string): void {
    const file = [model, ...(model.others ?? [])].find(({ module }) => module === name);
    // A copy of a standard module only declares the operators, which TLC implements itself.
    const standard = name === model.module ? undefined : STANDARD_MODULES.get(name);
    if (file === undefined || standard !== undefined) {
      for (const word of standard?.words.split(' ') ?? []) atoms.meet(word);
      uses.set(name, standard ?? { extended: [], instantiated: [] });
      return;
    }
    const module = parseModule(name, file.source);
    modules.set(name, module);
    atoms.meetWords(module);
    const extended = module.units.flatMap((unit) => (unit.kind === 'module' ? unit.name.text : []));
    uses.set(name, { extended, instantiated: namesBehind(module, 'INSTANCE') });
  }

  /** The modules that have been read, depth first. */
  function walk(name: string, before: Set<string>, after: Set<string>): void {
    const used = uses.get(name);
    if (used === undefined || before.has(name)) return;
    before.add(name);
    for (const other of [...used.extended, ...used.instantiated]) walk(other, before, after);
    after.add(name);
  }

  let usedFirst = new Set<string>();
  for (let next: string | undefined = model.module; next !== undefined; ) {
    read(next);
    const usersFirst = new Set<string>();
    usedFirst = new Set();
    walk(model.module, usersFirst, usedFirst);
    const named = (how: keyof Uses): readonly string[] => [...usersFirst].flatMap((name) => uses.get(name)?.[how] ?? []);
    next = [...named('extended'), ...named('instantiated')].find((name) => !uses.has(name));
  }
  for (const module of [...usedFirst].flatMap((name) => modules.get(name) ?? [])) atoms.meetStrings(module);
  return modules;
}
