/** The command that administers mirrors. */
@NullMarked
package io.flotilla.cli.mirror;

import org.jspecify.annotations.NullMarked;
