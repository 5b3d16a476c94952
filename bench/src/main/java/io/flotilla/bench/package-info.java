/** The bench command: runs the same workloads alternately on Flotilla and Apache Kafka. */
@NullMarked
package io.flotilla.bench;

import org.jspecify.annotations.NullMarked;
