/** What `-` stands for. Every command loads this file, so it imports nothing. */
export const STANDARD_INPUT = '/dev/stdin';
