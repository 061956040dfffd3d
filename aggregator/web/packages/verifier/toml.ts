// A module of its own, so that programs whose network file is JSON never load the parser.
import { parse } from 'smol-toml';

export const parseTOML = (text: string): object => parse(text, { integersAsBigInt: 'asNeeded' });
