/** The command of the schema registry. It leaves parsing and comparing schemas to the broker. */
@NullMarked
package io.flotilla.cli.schema;

import org.jspecify.annotations.NullMarked;
