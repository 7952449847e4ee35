type Sources = readonly (readonly [path: string, ctimeMs: number, sha256: string])[];

export function readSources(root: string): Sources;
export function writeStamp(built: string, sources: Sources, config: string): void;
export function isCurrent(built: string, sources: Sources, config: string): boolean;
