/** textOf decodes a text file as the command line does: UTF-8, or UTF-16 with a byte-order mark, as PowerShell saves it. */
export function textOf(content: ArrayBuffer): string {
  const [first] = new Uint8Array(content);
  return new TextDecoder(first === 0xff ? 'utf-16le' : first === 0xfe ? 'utf-16be' : 'utf-8').decode(content);
}
