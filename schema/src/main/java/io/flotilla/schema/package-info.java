/** Parses schemas of every format. It knows nothing of subjects, brokers or the network. */
@NullMarked
package io.flotilla.schema;

import org.jspecify.annotations.NullMarked;
