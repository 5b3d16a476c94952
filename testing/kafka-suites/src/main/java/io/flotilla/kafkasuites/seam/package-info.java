/** What the rewritten methods of Kafka's classes do instead. It must not know how cases are chosen or judged. */
@NullMarked
package io.flotilla.kafkasuites.seam;

import org.jspecify.annotations.NullMarked;
