/** Read-only inspection of stored files for the command line. Needs no running broker. */
@NullMarked
package io.flotilla.broker.storage.dump;

import org.jspecify.annotations.NullMarked;
