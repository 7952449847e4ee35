/** What agents send to their model and get back (`src/kelpie/agents/model-step.ts`), and readers for JSON of unknown shape. */

export type Fields = Readonly<Record<string, unknown>>;

export interface PlainMessage {
  readonly role: 'system' | 'user' | 'assistant' | 'tool';
  /** `{"use": NAME, "arguments": ...}` for the call of a tool. */
  readonly content: string;
  /** As it came with the answer. */
  readonly providerMessage?: string;
}

export interface PlainTool {
  readonly name: string;
  readonly description?: string;
  readonly parameters?: Fields;
}

export interface PlainRequest {
  readonly messages: readonly PlainMessage[];
  readonly tools: readonly PlainTool[];
}

export type PlainAnswer = { readonly providerMessage?: string | undefined } & (
  | { readonly type: 'text'; readonly text: string }
  | { readonly type: 'tool-call'; readonly name: string; readonly arguments: unknown }
  | { readonly type: 'cut'; readonly text: string; readonly reason: string }
  | { readonly type: 'empty' | 'malformed' }
);

export const isFields = (value: unknown): value is Fields => typeof value === 'object' && value !== null && !Array.isArray(value);
export const fieldsIn = (value: unknown): Fields => (isFields(value) ? value : {});
export const objectsIn = (value: unknown): readonly Fields[] => (Array.isArray(value) ? value.filter(isFields) : []);

/** Undefined unless it is JSON. */
export function parsed(text: string): unknown {
  try {
    return JSON.parse(text) as unknown;
  } catch {
    return undefined;
  }
}
