export function sourceDigest(root: string, config: string): string;
export function writeStamp(built: string, digest: string): void;
export function isCurrent(built: string, digest: string): boolean;
