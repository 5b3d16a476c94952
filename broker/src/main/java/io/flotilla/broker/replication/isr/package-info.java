/**
 * The replication protocol as pure state: follower progress, the high watermark, ISR changes and truncation. Must not
 * know threads, files, messages or clocks: time is an argument, and actions are return values.
 */
@NullMarked
package io.flotilla.broker.replication.isr;

import org.jspecify.annotations.NullMarked;
