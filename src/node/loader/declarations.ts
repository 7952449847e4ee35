/** Finds the declaration of a name in a project's TypeScript files, through imports, re-exports and namespaces. */
import type { ModuleExportName, Node, Program } from 'oxc-parser';
import { library } from './libraries.js';

/** TypeScript lets a type and a value share a name. */
export type Meaning = 'type' | 'value' | 'namespace';

/** The top level of a file or of a namespace. */
export interface Scope {
  readonly path: string;
  readonly statements: readonly Node[];
  readonly outer?: Scope;
}

export interface Declared {
  readonly node: Node;
  readonly scope: Scope;
}

export interface Sources {
  /** The TypeScript file that a specifier names. Undefined for packages. */
  find(specifier: string, from: string): string | undefined;
  read(path: string): string;
}

/** The one alias of Node that entities and controllers often use. */
const CRYPTO = { path: 'node:crypto.ts', source: 'export type UUID = string;' };

const MEANINGS: Readonly<Partial<Record<Node['type'], readonly Meaning[]>>> = {
  TSTypeAliasDeclaration: ['type'],
  TSInterfaceDeclaration: ['type'],
  ClassDeclaration: ['type', 'value'],
  TSEnumDeclaration: ['type', 'value', 'namespace'],
  TSModuleDeclaration: ['namespace'],
  FunctionDeclaration: ['value'],
  VariableDeclarator: ['value'],
};

const nameOf = (name: ModuleExportName): string => (name.type === 'Literal' ? name.value : name.name);

function declaredBy(statement: Node | null, name: string, meaning: Meaning): Node | undefined {
  if (statement === null) return undefined;
  if (statement.type === 'ExportNamedDeclaration' || statement.type === 'ExportDefaultDeclaration')
    return declaredBy(statement.declaration, name, meaning);
  const all: readonly Node[] = statement.type === 'VariableDeclaration' ? statement.declarations : [statement];
  return all.find(
    (one) => MEANINGS[one.type]?.includes(meaning) === true && 'id' in one && one.id?.type === 'Identifier' && one.id.name === name,
  );
}

function firstOf<T>(statements: readonly Node[], find: (statement: Node) => T | undefined): T | undefined {
  for (const statement of statements) {
    const found = find(statement);
    if (found !== undefined) return found;
  }
  return undefined;
}

export class Declarations {
  readonly #sources: Sources;
  readonly #parsed = new Map<string, { readonly source: string; readonly program: Program }>();
  /** The exports that are being looked up. `export *` may form a cycle. */
  readonly #open = new Set<string>();

  constructor(sources: Sources) {
    this.#sources = sources;
  }

  /** A file with a syntax error may have no statements. Its compilation reports the error. */
  file(path: string, source = this.#parsed.get(path)?.source ?? this.#sources.read(path)): Declared & { readonly node: Program } {
    const known = this.#parsed.get(path);
    const { program } = known?.source === source ? known : library('oxc-parser').parseSync(path, source, { preserveParens: false });
    this.#parsed.set(path, { source, program });
    return { node: program, scope: { path, statements: program.body } };
  }

  /** @param name an identifier, or a qualified name such as `Orders.Status` */
  find(name: Node, scope: Scope, meaning: Meaning): Declared | undefined {
    if (name.type === 'Identifier') return this.#local(name.name, scope, meaning);
    if (name.type !== 'TSQualifiedName') return undefined;
    const { node, scope: outer = scope } = this.find(name.left, scope, 'namespace') ?? {};
    if (node?.type === 'Program') return this.#exported(name.right.name, outer, meaning);
    if (node?.type === 'TSModuleDeclaration')
      return this.#local(name.right.name, { path: outer.path, statements: node.body?.body ?? [], outer }, meaning);
    const members = node?.type === 'TSEnumDeclaration' ? node.body.members : [];
    const member = members.find(({ id }) => id.type === 'Identifier' && id.name === name.right.name);
    return member && { node: member, scope: outer };
  }

  #local(name: string, scope: Scope, meaning: Meaning): Declared | undefined {
    const found = firstOf(scope.statements, (statement) => {
      const node = declaredBy(statement, name, meaning);
      if (statement.type !== 'ImportDeclaration') return node && { node, scope };
      const one = statement.specifiers.find(({ local }) => local.name === name);
      const imported = one?.type === 'ImportSpecifier' ? nameOf(one.imported) : one?.type === 'ImportDefaultSpecifier' ? 'default' : '*';
      return one && this.#imported(imported, statement.source.value, scope, meaning);
    });
    return found ?? (scope.outer && this.#local(name, scope.outer, meaning));
  }

  #imported(name: string, specifier: string, from: Scope, meaning: Meaning): Declared | undefined {
    const isCrypto = /^(?:node:)?crypto$/.test(specifier);
    const path = isCrypto ? CRYPTO.path : this.#sources.find(specifier, from.path);
    const key = `${path}\0${name}`;
    if (path === undefined || this.#open.has(key)) return undefined;
    const file = this.file(path, isCrypto ? CRYPTO.source : undefined);
    this.#open.add(key);
    try {
      return name === '*' ? file : this.#exported(name, file.scope, meaning);
    } finally {
      this.#open.delete(key);
    }
  }

  #exported(name: string, scope: Scope, meaning: Meaning): Declared | undefined {
    const byName = (statement: Node): Declared | undefined => {
      if (statement.type === 'ExportDefaultDeclaration' && name === 'default')
        return this.find(statement.declaration, scope, meaning) ?? { node: statement.declaration, scope };
      if (statement.type === 'ExportAllDeclaration' && statement.exported !== null && nameOf(statement.exported) === name)
        return this.#imported('*', statement.source.value, scope, meaning);
      if (statement.type !== 'ExportNamedDeclaration') return undefined;
      const node = declaredBy(statement, name, meaning);
      const local = statement.specifiers.find(({ exported }) => nameOf(exported) === name)?.local;
      if (local === undefined) return node && { node, scope };
      return statement.source === null
        ? this.#local(nameOf(local), scope, meaning)
        : this.#imported(nameOf(local), statement.source.value, scope, meaning);
    };
    const byStar = (statement: Node): Declared | undefined =>
      statement.type === 'ExportAllDeclaration' && statement.exported === null
        ? this.#imported(name, statement.source.value, scope, meaning)
        : undefined;
    return firstOf(scope.statements, byName) ?? firstOf(scope.statements, byStar);
  }
}
