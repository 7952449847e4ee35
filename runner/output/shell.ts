/** Whether users paste commands into PowerShell. Git Bash sets SHELL. */
export const isPowerShell = (): boolean => process.platform === 'win32' && process.env['SHELL'] === undefined;
