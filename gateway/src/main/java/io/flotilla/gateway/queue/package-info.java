/** Work queues for generated stubs: forwards to the leaders of share partitions. Knows no transport. */
@NullMarked
package io.flotilla.gateway.queue;

import org.jspecify.annotations.NullMarked;
