/** The warning for a restore or check of a whole vault. A user who has replaced one volume's key may think that it opens them all. */
export function otherKeysText(count: number): string {
  return `The vault has ${
    count === 1 ? "another volume" : `${count} other volumes`
  } that this paper key does not open`;
}
