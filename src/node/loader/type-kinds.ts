/**
 * Evaluates a TypeScript type as far as the metadata of decorators needs it: whether it is a string, a number, an array and so on. It reads only
 * syntax, so conditional, mapped and inferred types are `other`.
 */
import type { Node, TSTypeReference } from 'oxc-parser';
import type { Declarations, Declared, Scope } from './declarations.js';

export type Kind = 'string' | 'number' | 'boolean' | 'bigint' | 'symbol' | 'array' | 'function' | 'nullish' | 'other';

/** One member of a union. */
interface Shape {
  readonly kind: Kind;
  /** The fields of an object or the items of an array. They are evaluated on demand, since types may contain themselves. */
  readonly members?: readonly (readonly [key: unknown, type: () => Union])[];
}

type Union = readonly Shape[];

export interface Context {
  readonly declarations: Declarations;
  readonly scope: Scope;
  /** The arguments of a generic alias. */
  readonly parameters?: ReadonlyMap<string, Union>;
  /** The declarations that are being evaluated. An alias that refers to itself is a type error, but still runs. */
  readonly within?: readonly Node[];
}

const OTHER: Union = [{ kind: 'other' }];
const BY_SYNTAX: Readonly<Partial<Record<Node['type'], Kind>>> = {
  TSStringKeyword: 'string',
  TSTemplateLiteralType: 'string',
  TemplateLiteral: 'string',
  TSNumberKeyword: 'number',
  TSBooleanKeyword: 'boolean',
  TSBigIntKeyword: 'bigint',
  TSSymbolKeyword: 'symbol',
  TSNullKeyword: 'nullish',
  TSUndefinedKeyword: 'nullish',
  TSFunctionType: 'function',
  ArrowFunctionExpression: 'function',
  FunctionDeclaration: 'function',
};
/** Global types that have the kind of their first argument. */
const KEEPS_KIND = /^(?:Exclude|Extract|NonNullable|Readonly|Uppercase|Lowercase|Capitalize|Uncapitalize)$/;

const ofLiteral = (value: unknown): Shape => ({
  kind: value === null ? 'nullish' : typeof value === 'object' ? 'other' : (typeof value as Kind),
});

const arrayOf = (items: readonly (Node | null | undefined)[], context: Context): Union => [
  { kind: 'array', members: items.map((item, at) => [at, () => unionOf(item, context)]) },
];

function objectOf(fields: readonly Node[], context: Context): Union {
  const members = fields.map((field) => {
    const key = 'key' in field ? field.key : 'id' in field ? field.id : undefined;
    return [key?.type === 'Identifier' ? key.name : key?.type === 'Literal' ? key.value : '', () => unionOf(field, context)] as const;
  });
  return [{ kind: fields.some(({ type }) => type === 'TSCallSignatureDeclaration') ? 'function' : 'other', members }];
}

/** @param key undefined for all members */
const membersOf = (union: Union, key?: unknown): Union =>
  union.flatMap(({ members = [] }) => {
    const found = members.filter(([name]) => key === undefined || name === key);
    return found.length === 0 ? OTHER : found.flatMap(([, type]) => type());
  });

function ofDeclared(found: Declared | undefined, context: Context, args: readonly Node[] = []): Union {
  const { declarations, within = [] } = context;
  if (found === undefined || within.includes(found.node)) return OTHER;
  const names = found.node.type === 'TSTypeAliasDeclaration' ? (found.node.typeParameters?.params ?? []) : [];
  const parameters = new Map(names.map(({ name }, at) => [name.name, unionOf(args[at], context)]));
  return unionOf(found.node, { declarations, scope: found.scope, parameters, within: [...within, found.node] });
}

function ofReference({ typeName, typeArguments }: TSTypeReference, context: Context): Union {
  const [name, args] = [typeName.type === 'Identifier' ? typeName.name : '', typeArguments?.params ?? []];
  const given = context.parameters?.get(name);
  if (given !== undefined) return given;
  const found = context.declarations.find(typeName, context.scope, 'type');
  if (found?.node.type === 'TSEnumDeclaration') return membersOf(ofDeclared(found, context));
  if (found !== undefined) return ofDeclared(found, context, args);
  if (name === 'Array' || name === 'ReadonlyArray') return arrayOf([args[0]], context);
  return KEEPS_KIND.test(name) ? unionOf(args[0], context).filter(({ kind }) => name !== 'NonNullable' || kind !== 'nullish') : OTHER;
}

/** The type of a constant, as `typeof` gives it. */
function ofValue(node: Node, context: Context): Union {
  const of = (inner: Node | null | undefined): Union => unionOf(inner, context);
  if (node.type === 'Literal') return [ofLiteral(node.value)];
  if (node.type === 'UnaryExpression' && node.operator === '-') return of(node.argument);
  if (node.type === 'ArrayExpression') return arrayOf(node.elements, context);
  if (node.type === 'ObjectExpression') return objectOf(node.properties, context);
  if (node.type === 'Property') return of(node.value);
  if (node.type === 'SpreadElement') return membersOf(of(node.argument));
  if (node.type === 'TSAsExpression' || node.type === 'TSSatisfiesExpression') return of(node.expression);
  if (node.type === 'VariableDeclarator') return of(node.id.typeAnnotation ?? node.init);
  if (node.type === 'TSEnumDeclaration') return objectOf(node.body.members, context);
  if (node.type === 'TSEnumMember')
    return node.initializer === null || node.initializer.type === 'BinaryExpression' ? [{ kind: 'number' }] : of(node.initializer);
  if (node.type === 'MemberExpression' && !node.computed) return membersOf(of(node.object), node.property.name);
  return ofDeclared(context.declarations.find(node, context.scope, 'value'), context);
}

function unionOf(node: Node | null | undefined, context: Context): Union {
  if (node === null || node === undefined) return OTHER;
  const of = (inner: Node | null | undefined): Union => unionOf(inner, context);
  const plain = BY_SYNTAX[node.type];
  if (plain !== undefined) return [{ kind: plain }];
  if (node.type === 'TSTypeReference') return ofReference(node, context);
  if (node.type === 'TSTypeAliasDeclaration' || node.type === 'TSTypeAnnotation') return of(node.typeAnnotation);
  if (node.type === 'TSLiteralType') return of(node.literal);
  if (node.type === 'TSUnionType') return node.types.flatMap(of);
  // A branded type, such as `string & { brand: 'id' }`.
  if (node.type === 'TSIntersectionType')
    return node.types.map(of).find((one) => one.every(({ kind }) => !['other', 'array', 'function'].includes(kind))) ?? OTHER;
  if (node.type === 'TSArrayType') return arrayOf([node.elementType], context);
  if (node.type === 'TSTupleType') return arrayOf(node.elementTypes, context);
  if (node.type === 'TSTypeLiteral') return objectOf(node.members, context);
  if (node.type === 'TSInterfaceDeclaration' || node.type === 'ClassDeclaration') return objectOf(node.body.body, context);
  if (node.type === 'TSPropertySignature' || node.type === 'PropertyDefinition')
    return [...of(node.typeAnnotation), ...(node.optional === true ? [ofLiteral(null)] : [])];
  if (node.type === 'TSTypeQuery') return of(node.exprName);
  if (node.type === 'TSTypeOperator') {
    const operand = of(node.typeAnnotation);
    return node.operator === 'keyof' ? operand.flatMap(({ members }) => members?.map(([key]) => ofLiteral(key)) ?? OTHER) : operand;
  }
  if (node.type !== 'TSIndexedAccessType') return ofValue(node, context);
  const index = node.indexType.type === 'TSLiteralType' ? node.indexType.literal : undefined;
  return membersOf(of(node.objectType), index?.type === 'Literal' ? index.value : undefined);
}

/** The kind that tsc finds for a name in an annotation. Like tsc, this ignores the type arguments there. */
export function kindOf(reference: TSTypeReference, context: Context, hasStrictNull: boolean): Kind {
  const kinds = ofReference({ ...reference, typeArguments: null }, context)
    .map(({ kind }) => kind)
    .filter((kind) => hasStrictNull || kind !== 'nullish');
  const [first = 'other', ...others] = kinds;
  return others.every((kind) => kind === first && kind !== 'array' && kind !== 'function') ? first : 'other';
}
