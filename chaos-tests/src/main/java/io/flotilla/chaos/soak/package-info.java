/** The soak scenario, which ages a cluster. It observes nodes only from outside their processes. */
@NullMarked
package io.flotilla.chaos.soak;

import org.jspecify.annotations.NullMarked;
