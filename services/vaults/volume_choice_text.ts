/** Describes one of several backups with the same name, so that the user can choose its `folder`. `time` is in seconds since 1970. */
export function volumeChoiceText(
  folder: string,
  { name, machine, time }: { readonly name: string; readonly machine?: string; readonly time: number },
): string {
  const origin = machine ? ` from ${machine}` : "";
  return `${folder} (${name}${origin}, ${new Date(time * 1000).toISOString()})`;
}
