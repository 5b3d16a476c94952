import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorSet;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.util.JsonFormat;
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.InputStreamReader;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.client.*;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.client.rest.RestService;
import org.apache.flink.avro.shaded.com.fasterxml.jackson.databind.DeserializationFeature;
import org.apache.flink.avro.shaded.com.fasterxml.jackson.databind.JsonNode;
import org.apache.flink.avro.shaded.com.fasterxml.jackson.databind.ObjectMapper;
import org.apache.flink.avro.shaded.com.fasterxml.jackson.databind.node.ObjectNode;
import org.apache.flink.avro.shaded.org.apache.avro.Conversions;
import org.apache.flink.avro.shaded.org.apache.avro.Schema;
import org.apache.flink.avro.shaded.org.apache.avro.data.TimeConversions;
import org.apache.flink.avro.shaded.org.apache.avro.generic.GenericData;
import org.apache.flink.avro.shaded.org.apache.avro.generic.GenericDatumReader;
import org.apache.flink.avro.shaded.org.apache.avro.generic.GenericDatumWriter;
import org.apache.flink.avro.shaded.org.apache.avro.generic.GenericRecord;
import org.apache.flink.avro.shaded.org.apache.avro.io.DecoderFactory;
import org.apache.flink.avro.shaded.org.apache.avro.io.EncoderFactory;
import org.apache.flink.formats.avro.registry.confluent.ConfluentSchemaRegistryCoder;

/**
 * Confluent's Java client for HardValuesTest; ValueClients describes the requests and responses. Avro goes through
 * Flink's coder. Confluent's Protobuf and JSON serializers are not on Maven Central, so for those formats this program
 * makes their requests with Confluent's REST client, and follows their rules for message indexes.
 */
public final class Values {
    private static final ObjectMapper JSON =
            new ObjectMapper().enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS);
    private static final Pattern BLOCKS = Pattern.compile("//.*|message\\s+(\\w+)\\s*\\{|[{}]");

    private final RestService rest;
    private final CachedSchemaRegistryClient registry;
    private final GenericData avro = new GenericData();

    /** A message that a text declares. A map field declares none. */
    private record Declared(String name, List<Declared> nested) {}

    private Values(String url) {
        rest = new RestService(url);
        registry = new CachedSchemaRegistryClient(url, 100);
        avro.addLogicalTypeConversion(new Conversions.DecimalConversion());
        avro.addLogicalTypeConversion(new TimeConversions.TimestampMicrosConversion());
    }

    public static void main(String[] args) throws Exception {
        var values = new Values(args[0]);
        var lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            JsonNode request = JSON.readTree(line);
            ObjectNode response = JSON.createObjectNode();
            try {
                if (request.has("json")) {
                    response.put("bytes", values.write(request));
                } else {
                    values.read(request, response);
                }
            } catch (Exception e) {
                response.put("error", e.toString());
            }
            System.out.println(response);
        }
    }

    private byte[] write(JsonNode request) throws Exception {
        JsonNode value = JSON.readTree(request.get("json").asText());
        if (value.isNull()) {
            return null;
        }
        String subject = request.get("topic").asText() + "-value";
        String text = request.get("schema").asText();
        var out = new ByteArrayOutputStream();
        switch (request.get("schemaType").asText()) {
            case "AVRO" -> {
                Schema schema = new Schema.Parser().parse(text);
                var record = new GenericData.Record(schema);
                record.put("v", toAvro(value.get("v"), text));
                new ConfluentSchemaRegistryCoder(subject, registry).writeSchema(schema, out);
                new GenericDatumWriter<>(schema, avro)
                        .write(record, EncoderFactory.get().directBinaryEncoder(out, null));
            }
            case "JSON" -> {
                writeId(
                        out,
                        rest.registerSchema(text, "JSON", List.of(), subject, false)
                                .getId());
                out.write(JSON.writeValueAsBytes(value));
            }
            default -> writeProtobuf(request, subject, out);
        }
        return out.toByteArray();
    }

    private static Object toAvro(JsonNode value, String schema) {
        if (value.isNumber()) {
            return value.isIntegralNumber() ? (Object) value.longValue() : (Object) value.doubleValue();
        }
        String text = value.textValue();
        return schema.contains("decimal")
                ? new BigDecimal(text)
                : schema.contains("timestamp") ? Instant.parse(text) : text;
    }

    /** A generated class declares its map entries, which count unless the serializer normalizes. */
    private void writeProtobuf(JsonNode request, String subject, ByteArrayOutputStream out) throws Exception {
        JsonNode config = request.get("config");
        boolean normalize = config.path("normalize.schemas").asBoolean();
        FileDescriptor file = link(request);
        String path =
                request.get("message").asText().substring(file.getPackage().length() + 1);
        List<Declared> level = declared(file.getMessageTypes(), normalize);
        String schema = Base64.getEncoder().encodeToString(file.toProto().toByteArray());
        if (config.path("use.latest.version").asBoolean()) {
            var latest = rest.getLatestVersion(subject);
            level = declared(BLOCKS.matcher(latest.getSchema()));
            writeId(out, latest.getId());
        } else if (config.path("auto.register.schemas").asBoolean(true)) {
            writeId(
                    out,
                    rest.registerSchema(schema, "PROTOBUF", List.of(), subject, normalize)
                            .getId());
        } else {
            writeId(
                    out,
                    rest.lookUpSubjectVersion(schema, "PROTOBUF", List.of(), subject, normalize, false)
                            .getId());
        }
        CodedOutputStream coded = CodedOutputStream.newInstance(out);
        String[] names = path.split("\\.");
        coded.writeSInt32NoTag(names.length);
        for (String name : names) {
            int index = level.stream().map(Declared::name).toList().indexOf(name);
            coded.writeSInt32NoTag(index);
            level = level.get(index).nested();
        }
        var message = DynamicMessage.newBuilder(find(file, List.of(names)));
        JsonFormat.parser().merge(request.get("json").asText(), message);
        message.build().writeTo(coded);
        coded.flush();
    }

    private static void writeId(ByteArrayOutputStream out, int id) throws Exception {
        out.write(0);
        new DataOutputStream(out).writeInt(id);
    }

    private void read(JsonNode request, ObjectNode response) throws Exception {
        byte[] bytes = request.get("bytes").binaryValue();
        if (bytes == null) {
            response.put("json", "null");
            return;
        }
        var in = new ByteArrayInputStream(bytes);
        if (request.get("schemaType").asText().equals("AVRO")) {
            Schema schema = new ConfluentSchemaRegistryCoder(registry).readSchema(in);
            Object value = new GenericDatumReader<GenericRecord>(schema, schema, avro)
                    .read(null, DecoderFactory.get().binaryDecoder(in, null))
                    .get("v");
            boolean isText = value instanceof CharSequence || value instanceof BigDecimal || value instanceof Instant;
            response.put(
                    "json",
                    JSON.createObjectNode()
                            .putPOJO("v", isText ? value.toString() : value)
                            .toString());
            return;
        }
        String text = rest.getId(ByteBuffer.wrap(in.readNBytes(5)).getInt(1)).getSchemaString();
        if (request.get("schemaType").asText().equals("JSON")) {
            response.put("json", JSON.readTree(in).toString());
            return;
        }
        CodedInputStream coded = CodedInputStream.newInstance(in);
        List<Declared> level = declared(BLOCKS.matcher(text));
        List<String> names = new ArrayList<>();
        for (int count = coded.readSInt32(); names.size() < Math.max(1, count); ) {
            Declared message = level.get(count == 0 ? 0 : coded.readSInt32());
            names.add(message.name());
            level = message.nested();
        }
        Descriptor type = find(link(request), names);
        response.put("json", JsonFormat.printer().print(DynamicMessage.parseFrom(type, coded)));
        response.put("message", type.getFullName());
    }

    /** Reads up to the end of the current block. */
    private static List<Declared> declared(Matcher blocks) {
        List<Declared> messages = new ArrayList<>();
        while (blocks.find() && !blocks.group().equals("}")) {
            if (blocks.group(1) != null) {
                messages.add(new Declared(blocks.group(1), declared(blocks)));
            } else if (blocks.group().equals("{")) {
                declared(blocks);
            }
        }
        return messages;
    }

    private static List<Declared> declared(List<Descriptor> types, boolean normalize) {
        return types.stream()
                .filter(type -> !normalize || !type.getOptions().getMapEntry())
                .map(type -> new Declared(type.getName(), declared(type.getNestedTypes(), normalize)))
                .toList();
    }

    private static FileDescriptor link(JsonNode request) throws Exception {
        List<FileDescriptor> files = new ArrayList<>();
        for (FileDescriptorProto file : FileDescriptorSet.parseFrom(
                        request.get("descriptors").binaryValue())
                .getFileList()) {
            files.add(FileDescriptor.buildFrom(file, files.toArray(FileDescriptor[]::new)));
        }
        return files.getLast();
    }

    private static Descriptor find(FileDescriptor file, List<String> names) {
        Descriptor type = file.findMessageTypeByName(names.getFirst());
        for (String name : names.subList(1, names.size())) {
            type = type.findNestedTypeByName(name);
        }
        return type;
    }
}
