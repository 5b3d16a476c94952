/** The command line tools, the scripts and the test kit. */
@NullMarked
package io.flotilla.system.tools;

import org.jspecify.annotations.NullMarked;
