/**
 * The partition log: append, truncation, retention, leader epochs, group commit and recovery. It builds on
 * {@code file}, {@code segment} and {@code producer}, and is used by {@code directory}, {@code cleaner}, {@code scrub}
 * and {@code dump}. Knows nothing of RPC or generated protobuf types.
 */
@NullMarked
package io.flotilla.broker.storage;

import org.jspecify.annotations.NullMarked;
