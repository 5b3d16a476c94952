package io.flotilla.model.record;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** A record header; a null value differs from an empty one. */
public record RecordHeader(String key, @Nullable ByteBuffer value) {}
