/** Formats a Markdown table. Cells can contain bars and line breaks. */
export function table(header: readonly string[], rows: readonly (readonly string[])[]): string {
  return [line(header), `|${"---|".repeat(header.length)}`, ...rows.map(line)].join("\n");
}

function line(cells: readonly string[]): string {
  return `| ${cells.map((cell) => cell.replaceAll("|", "\\|").replace(/\s*\n\s*/g, " ")).join(" | ")} |`;
}
