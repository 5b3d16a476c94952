package io.flotilla.cli.carry;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/** Compares the consumed records with the produced text. Not thread-safe. */
final class ReadBack {
    private final byte[][] byNumber;
    private final int[] lastOfKey = new int[NumberedLine.KEYS];
    private int repeated;
    private int reordered;
    private int foreign;

    ReadBack(int expected) {
        byNumber = new byte[expected][];
        Arrays.fill(lastOfKey, -1);
    }

    /** Accepts the next record. The records of a key must arrive in offset order. */
    void accept(byte[] value) {
        NumberedLine line;
        try {
            line = NumberedLine.ofValue(value);
        } catch (IllegalArgumentException | ArithmeticException e) {
            foreign++;
            return;
        }
        if (line.number() >= byNumber.length) {
            foreign++;
            return;
        }
        if (byNumber[line.number()] != null) {
            repeated++;
            return;
        }
        byNumber[line.number()] = line.bytes();
        int key = line.number() % NumberedLine.KEYS;
        if (line.number() < lastOfKey[key]) {
            reordered++;
        }
        lastOfKey[key] = line.number();
    }

    int lost() {
        return (int) IntStream.range(0, byNumber.length)
                .filter(number -> byNumber[number] == null)
                .count();
    }

    int repeated() {
        return repeated;
    }

    int reordered() {
        return reordered;
    }

    /** The number of consumed records that were never produced. */
    int foreign() {
        return foreign;
    }

    /** The digest of the consumed lines, joined in line number order. */
    String sha256() {
        List<byte[]> lines = new ArrayList<>(byNumber.length);
        for (byte[] line : byNumber) {
            if (line != null) {
                lines.add(line);
            }
        }
        return TextLines.sha256(lines);
    }
}
