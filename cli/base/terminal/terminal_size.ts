/** The size of this process's terminal, or the usual one where it has none. */
export function terminalSize(): { rows: number; columns: number } {
  try {
    const { rows, columns } = Deno.consoleSize();
    if (rows > 0 && columns > 0) return { rows, columns };
  } catch { /* No stream is a terminal. */ }
  return { rows: 24, columns: 80 };
}
