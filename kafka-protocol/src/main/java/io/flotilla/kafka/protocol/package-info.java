/** Decodes requests and maps errors and ids. Knows nothing of partitions or sockets. */
@NullMarked
package io.flotilla.kafka.protocol;

import org.jspecify.annotations.NullMarked;
