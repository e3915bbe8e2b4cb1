/** Makes a private folder, and waits until no other process or caller holds it. */
export async function lockFolder(folder: string): Promise<Disposable> {
  await Deno.mkdir(folder, { recursive: true, mode: 0o700 });
  const file = await Deno.open(folder);
  try {
    await file.lock(true);
    return file;
  } catch (thrown) {
    file.close();
    throw thrown;
  }
}
