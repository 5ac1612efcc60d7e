/**
 * The command that runs this server's program from the directory where it was started. Empty if
 * that would require the program's path, which the page does not disclose.
 */
export const OWN_COMMAND = document.documentElement.dataset['command'] ?? '';
