/** Predicts the partition that the broker gives a record. The publisher needs that only while a partition stalls. */
import type { PublishRecord } from "./wire.js";

/** Version 1 starts with a byte for the version, the producer id, the topic id and the partition count. */
const [PRODUCER_ID_AT, PARTITIONS_AT] = [1, 25];
const MIX = 0x5bd1e995;

/** A producer token. */
export class Token {
  /** 1 if the format is unknown, so that the topic is never split. */
  readonly partitions: number;
  readonly #bytes: Buffer;

  /** A token for more partitions continues the sequences of its predecessor. */
  constructor(readonly text: string, readonly sequence = { last: 0 }) {
    this.#bytes = Buffer.from(text, "base64url");
    const isKnown = this.#bytes[0] === 1 && this.#bytes.length >= PARTITIONS_AT + 4;
    this.partitions = isKnown ? Math.max(1, this.#bytes.readInt32BE(PARTITIONS_AT)) : 1;
  }

  keylessPartition(sequence: number): number {
    const key = Buffer.alloc(16);
    this.#bytes.copy(key, 0, PRODUCER_ID_AT, PRODUCER_ID_AT + 8);
    key.writeBigInt64BE(BigInt(sequence), 8);
    return murmur2(key) % this.partitions;
  }

  /** Undefined for a record with neither a key nor a partition. */
  partition({ key, partition }: PublishRecord): number | undefined {
    if (partition !== undefined) return Math.trunc(partition);
    return key === undefined ? undefined : murmur2(key as Buffer) % this.partitions;
  }
}

/** Kafka's hash, without its sign bit. */
function murmur2(key: Buffer): number {
  const whole = key.length & ~3;
  let hash = 0x9747b28c ^ key.length;
  for (let at = 0; at < whole; at += 4) {
    const word = Math.imul(key.readInt32LE(at), MIX);
    hash = Math.imul(hash, MIX) ^ Math.imul(word ^ (word >>> 24), MIX);
  }
  if (whole < key.length) hash = Math.imul(hash ^ key.readUIntLE(whole, key.length - whole), MIX);
  hash = Math.imul(hash ^ (hash >>> 13), MIX);
  return (hash ^ (hash >>> 15)) & 0x7fffffff;
}
