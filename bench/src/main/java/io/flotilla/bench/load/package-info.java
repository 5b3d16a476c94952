/** Adapters that give Flotilla's and Kafka's Java clients one interface. */
@NullMarked
package io.flotilla.bench.load;

import org.jspecify.annotations.NullMarked;
