package io.flotilla.cli.schema;

import com.google.common.io.Files;
import io.flotilla.cli.common.CommandFailure;
import io.flotilla.proto.v1.Schema;
import io.flotilla.proto.v1.SchemaReference;
import io.flotilla.proto.v1.SchemaType;
import io.flotilla.schema.api.SchemaFormat;
import io.flotilla.server.input.ErrorMessages;
import io.flotilla.server.input.TextFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that give a schema: its file, its type and its references. */
final class SchemaFile {
    /** Twice the limit of a schema, for UTF-16. */
    private static final int MEBIBYTES_MAX = 2;

    private static final Pattern REFERENCE = Pattern.compile("([^=]+)=(.+?)(?::latest|:(\\d{1,9}))?");

    @Option(
            names = "--file",
            paramLabel = "FILE",
            description = "with --register or --check: the schema, or - for standard input")
    private Path file = Path.of("-");

    @Option(
            names = "--type",
            paramLabel = "TYPE",
            description = "avro, json or protobuf; default: by the file's extension (.avsc, .json or .proto)")
    private @Nullable SchemaFormat type;

    @Option(
            names = "--reference",
            paramLabel = "NAME=SUBJECT[:VERSION]",
            description = "where to find an Avro type, a Protobuf import or a $$ref; by default in the subject's latest"
                    + " version; repeatable")
    private List<String> references = List.of();

    Schema read() throws IOException, CommandFailure {
        var schema = Schema.newBuilder().setType(SchemaType.valueOf("SCHEMA_TYPE_" + type()));
        for (String reference : references) {
            Matcher parts = REFERENCE.matcher(reference);
            if (!parts.matches()) {
                throw new CommandFailure("--reference '" + ErrorMessages.excerpt(reference)
                        + "' is not NAME=SUBJECT[:VERSION], as in shop.Customer=customers-value:2");
            }
            schema.addReferences(SchemaReference.newBuilder()
                    .setName(parts.group(1))
                    .setSubject(parts.group(2))
                    .setVersion(parts.group(3) == null ? -1 : Integer.parseInt(parts.group(3))));
        }
        TextFile content = file.toString().equals("-")
                ? TextFile.read(System.in, Path.of("standard input"), MEBIBYTES_MAX)
                : TextFile.read(file, MEBIBYTES_MAX);
        var unused = content.verbatimText(); // comments are stored too, so all of the text must be decoded
        return schema.setText(content.text()).build();
    }

    private SchemaFormat type() throws CommandFailure {
        if (type != null) {
            return type;
        }
        return switch (Files.getFileExtension(file.toString()).toLowerCase(Locale.ROOT)) {
            case "avsc" -> SchemaFormat.AVRO;
            case "json" -> SchemaFormat.JSON;
            case "proto" -> SchemaFormat.PROTOBUF;
            default ->
                throw new CommandFailure("'" + file + "' does not end in .avsc, .json or .proto;"
                        + " add --type avro, --type json or --type protobuf");
        };
    }
}
