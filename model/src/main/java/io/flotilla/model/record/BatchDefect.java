package io.flotilla.model.record;

/** Why a batch is invalid; the message names the value, the limit and the position. */
public record BatchDefect(Kind kind, String message) {
    /** Ends the message about a batch whose sender may have mistaken Produce for a call that takes plain values. */
    public static final String PLAIN_VALUES_REMEDY =
            ". LogService.Produce takes encoded batches; to send plain keys and values, call StreamService.Publish";

    public enum Kind {
        /** The bytes end before the batch does: a torn write, or a region cut inside a batch. */
        TRUNCATED,
        /** Not the fifteen fields in order in their shortest form; {@link BatchCanonicalizer} may still accept it. */
        NOT_CANONICAL,
        /** Not a protobuf encoding of a batch at all, or one with repeated, missing or unknown fields. */
        MALFORMED,
        /** Larger than a limit. */
        TOO_LARGE,
        /** A field's value is invalid, or inconsistent with another field. */
        BAD_FIELD,
        /** The codec is not one of {@link Codec}. */
        UNKNOWN_CODEC,
        /** A checksum does not match: the bytes changed after they were written. */
        BAD_CRC,
        /** The payload does not decompress, or its records do not match the header. */
        BAD_RECORDS,
        /** The broker cannot check the batch at present, and the producer should retry. */
        UNVERIFIED,
        /** The broker failed to validate or recompress the batch, which may be valid. */
        INTERNAL_ERROR
    }

    @Override
    public String toString() {
        return kind + ": " + message;
    }
}
