export type FaultName = string;
export type FaultPattern = string;
