const word = (hex: string) => hex.padStart(64, '0');

/** The input of a token's transferWithMemo(address,uint256,bytes32). */
export function transferWithMemo(to: string, amount: bigint, memo: string): string {
  return `0x95777d59${word(to.slice(2).toLowerCase())}${word(amount.toString(16))}${memo.slice(2)}`;
}
