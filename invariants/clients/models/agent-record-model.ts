/** An agent of the agent service, as its clients see it: it may exist, with a name, a version and labelled memory blocks. */
import type { HistoryOperation, LeadsOn, SequentialModel } from '../../../src/checkers/linearizability/sequential-model.js';

export type AgentRecordInput = {
  readonly agent: string;
} /** `incarnation`: the name that the service gave the new agent. Null if no client has seen it. */ & (
  | { readonly kind: 'create'; readonly name: string; readonly incarnation: string | null }
  | { readonly kind: 'rename'; readonly name: string }
  | { readonly kind: 'remember'; readonly label: string }
  | { readonly kind: 'delete' }
  | { readonly kind: 'get' }
  /** A list of all agents, as far as it is about this one. */
  | { readonly kind: 'list' }
);

export type AgentRecordOutput =
  | { readonly kind: 'absent' }
  | { readonly kind: 'present' }
  /** This incarnation was changed, and had this version then. */
  | { readonly kind: 'changed'; readonly incarnation: string | null; readonly version: number }
  | ({ readonly kind: 'view' } & AgentRecord);

export interface AgentRecord {
  readonly incarnation: string | null;
  /** Number of changes, from 1. */
  readonly version: number;
  readonly name: string;
  /** Labels of the memory blocks, in the order in which they were added. */
  readonly labels: readonly string[];
}

type AgentOperation = HistoryOperation<AgentRecordInput, AgentRecordOutput>;

const ABSENT: AgentRecordOutput = { kind: 'absent' };
const PRESENT: AgentRecordOutput = { kind: 'present' };

export const agentRecordModel: SequentialModel<AgentRecord | undefined, AgentRecordInput, AgentRecordOutput> = {
  name: 'agent record',
  initial: () => undefined,
  apply(state, input) {
    if (input.kind === 'create') {
      if (state !== undefined) return { state, output: PRESENT };
      return changed({ incarnation: input.incarnation, version: 1, name: input.name, labels: [] });
    }
    if (state === undefined) return { state, output: ABSENT };
    const { version, labels } = state;
    switch (input.kind) {
      case 'rename':
        return changed({ ...state, version: version + 1, name: input.name });
      case 'remember':
        return changed({ ...state, version: version + 1, labels: labels.includes(input.label) ? labels : [...labels, input.label] });
      case 'delete':
        return { ...changed(state), state: undefined };
      case 'get':
        return { state, output: { kind: 'view', ...state } };
      case 'list':
        return { state, output: PRESENT };
    }
  },
  agrees: (specified, seen) => textOf(specified) === textOf(seen),
  fingerprint: (state) => JSON.stringify(state === undefined ? null : fieldsOf(state)),
  isRead: ({ kind }) => kind === 'get' || kind === 'list',
  // Without deletions the version of an agent only grows.
  leadsOn: (history) => (history.some(({ input }) => input.kind === 'delete') ? () => true : versionsCanFollow(history)),
  part: ({ agent }) => agent,
};

const changed = (state: AgentRecord): { readonly state: AgentRecord; readonly output: AgentRecordOutput } => ({
  state,
  output: { kind: 'changed', incarnation: state.incarnation, version: state.version },
});

const fieldsOf = ({ incarnation, version, name, labels }: AgentRecord): readonly unknown[] => [incarnation, version, name, labels];

const textOf = (output: AgentRecordOutput): string =>
  JSON.stringify(
    output.kind === 'view' ? fieldsOf(output) : output.kind === 'changed' ? [output.incarnation, output.version] : output.kind,
  );

/** Whether the responses that are not placed yet can still follow a state: each change must give a later version, and each read no earlier one. */
function versionsCanFollow(history: readonly AgentOperation[]): LeadsOn<AgentRecord | undefined> {
  const versions = history.flatMap(({ output }, operation) => {
    if (output?.kind === 'changed') return [{ operation, versionMax: output.version - 1 }];
    return output?.kind === 'view' ? [{ operation, versionMax: output.version }] : [];
  });
  return (state, isPlaced) =>
    state === undefined || versions.every(({ operation, versionMax }) => state.version <= versionMax || isPlaced(operation));
}
