/**
 * The record batch: its byte layout, which is the same on disk and on the wire, and how to read, check and patch its
 * header. Leaves the records to {@code payload}. Pure, like its subpackages: uses only buffers, and no files, threads,
 * clocks or generated protobuf types.
 */
@NullMarked
package io.flotilla.model.record;

import org.jspecify.annotations.NullMarked;
