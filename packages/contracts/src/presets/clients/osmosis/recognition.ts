import { sdkChain } from '../cosmos-recognition.ts';
import type { Recognition } from '../recognition.ts';

export const recognitions: readonly Recognition[] = [sdkChain('osmosis', ['osmosisd'], ['osmolabs/osmosis'])];
