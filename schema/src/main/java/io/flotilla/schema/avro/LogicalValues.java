package io.flotilla.schema.avro;

import com.fasterxml.jackson.databind.JsonNode;
import io.flotilla.schema.api.ScaledDecimal;
import io.flotilla.schema.text.JsonReader;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.nio.ByteBuffer;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.UUID;
import java.util.regex.Pattern;
import org.apache.avro.LogicalType;
import org.apache.avro.LogicalTypes;
import org.apache.avro.Schema;
import org.jspecify.annotations.Nullable;

/** Converts logical types to and from text: dates and times as in ISO 8601, decimals and UUIDs as usual. */
final class LogicalValues {
    private static final long NANOS_PER_SECOND = 1_000_000_000;

    /** Holds any decimal of {@link ScaledDecimal#BYTES_MAX} bytes. */
    private static final int DECIMAL_CHARS_MAX = 2_500;

    private static final Pattern DECIMAL = Pattern.compile("-?\\d+(\\.\\d+)?");
    private static final Pattern NUMBER = Pattern.compile("[-+]?[\\d.]+([eE][-+]?\\d+)?");

    /** The property of bytes that some readers take for a decimal, although they have no valid logical type. */
    private static final String DECLARED_SCALE = "scale";

    private LogicalValues() {}

    /** Gives a type the logical type that its definition names. The specification says to ignore an invalid one. */
    static void annotate(Schema type, JsonNode definition) {
        int precision = definition.path("precision").intValue();
        JsonNode given = definition.path("scale");
        int scale = given.isNumber() || !definition.hasNonNull("scale") ? given.intValue() : -1;
        LogicalType logical = switch (type.getType().getName() + " "
                + definition.path("logicalType").asText()) {
            case "int date" -> LogicalTypes.date();
            case "int time-millis" -> LogicalTypes.timeMillis();
            case "long time-micros" -> LogicalTypes.timeMicros();
            case "long timestamp-millis" -> LogicalTypes.timestampMillis();
            case "long timestamp-micros" -> LogicalTypes.timestampMicros();
            case "long timestamp-nanos" -> LogicalTypes.timestampNanos();
            case "long local-timestamp-millis" -> LogicalTypes.localTimestampMillis();
            case "long local-timestamp-micros" -> LogicalTypes.localTimestampMicros();
            case "long local-timestamp-nanos" -> LogicalTypes.localTimestampNanos();
            case "fixed uuid" -> type.getFixedSize() == 16 ? LogicalTypes.uuid() : null;
            case "bytes decimal", "fixed decimal" -> decimal(type, precision, scale);
            default -> null;
        };
        if (logical != null) {
            logical.addToSchema(type);
        } else if ((type.getType() == Schema.Type.BYTES || type.getType() == Schema.Type.FIXED)
                && (definition.path("logicalType").asText().endsWith("decimal")
                        || definition.path(ConnectTimes.NAME).asText().endsWith(".connect.data.Decimal"))) {
            int connectScale =
                    definition.path("connect.parameters").path("scale").asInt();
            type.addProp(DECLARED_SCALE, Integer.toString(given.asInt(connectScale)));
        }
    }

    private static @Nullable LogicalType decimal(Schema type, int precision, int scale) {
        boolean fits = type.getType() == Schema.Type.BYTES
                || (type.getFixedSize() <= ScaledDecimal.BYTES_MAX
                        && precision <= Math.log10(2) * (8 * type.getFixedSize() - 1));
        return fits && precision > 0 && scale >= 0 && scale <= Math.min(precision, ScaledDecimal.SCALE_MAX)
                ? LogicalTypes.decimal(precision, scale)
                : null;
    }

    /** Digits are also valid base64, whose bytes a reader of decimals would take for another number. */
    static void checkIsBase64(Schema type, JsonNode value) throws Mismatch {
        if (type.getProp(DECLARED_SCALE) != null
                && NUMBER.matcher(value.textValue()).matches()) {
            throw new Mismatch("expected bytes in base64, but found the number " + JsonReader.describe(value)
                    + "; to publish numbers, give the type the logical type decimal, with a precision that fits it and"
                    + " a scale from 0 to the precision, up to " + ScaledDecimal.SCALE_MAX);
        }
    }

    /** What the stored number counts, such as "micros" or "10^-2". Null if the type does not say. */
    static @Nullable String unit(Schema type) {
        LogicalType logical = ConnectTimes.of(type);
        String declaredScale = type.getProp(DECLARED_SCALE);
        if (logical instanceof LogicalTypes.Decimal decimal) {
            return "10^" + -decimal.getScale();
        } else if (declaredScale != null) {
            return "10^" + -Long.parseLong(declaredScale);
        } else if (logical == null || type.getType() == Schema.Type.FIXED) {
            return null;
        }
        String name = logical.getName();
        return name.equals("date") ? "days" : name.substring(name.lastIndexOf('-') + 1);
    }

    /** Null for a time of day that is out of range. */
    static @Nullable String formatTime(LogicalType type, long value) {
        String name = type.getName();
        if (name.equals("date")) {
            return LocalDate.ofEpochDay(value).toString();
        }
        long perSecond = unitsPerSecond(name);
        long seconds = Math.floorDiv(value, perSecond);
        int nanos = (int) (Math.floorMod(value, perSecond) * (NANOS_PER_SECOND / perSecond));
        if (name.startsWith("time-")) {
            return seconds < 0 || seconds >= 86_400
                    ? null
                    : DateTimeFormatter.ISO_LOCAL_TIME.format(
                            LocalTime.ofNanoOfDay(seconds * NANOS_PER_SECOND + nanos));
        }
        String instant = Instant.ofEpochSecond(seconds, nanos).toString();
        return name.startsWith("local-") ? instant.substring(0, instant.length() - 1) : instant;
    }

    static long parseTime(LogicalType type, JsonNode value) throws Mismatch {
        String name = type.getName();
        String text = JsonReader.abbreviate(value.textValue());
        try {
            if (name.equals("date")) {
                return Math.toIntExact(LocalDate.parse(text).toEpochDay());
            }
            Instant instant = name.startsWith("time-")
                    ? Instant.EPOCH.plusNanos(LocalTime.parse(text).toNanoOfDay())
                    : name.startsWith("local-")
                            ? LocalDateTime.parse(text).toInstant(ZoneOffset.UTC)
                            : OffsetDateTime.parse(text).toInstant();
            return BigDecimal.valueOf(instant.getEpochSecond())
                    .add(BigDecimal.valueOf(instant.getNano(), 9))
                    .multiply(BigDecimal.valueOf(unitsPerSecond(name)))
                    .longValueExact();
        } catch (DateTimeException e) {
            throw new Mismatch("expected a " + name + " such as \"" + formatTime(type, 0)
                    + "\" or an integer, but found " + JsonReader.describe(value));
        } catch (ArithmeticException e) {
            throw new Mismatch(
                    JsonReader.describe(value) + " is too precise or too large for a " + name + "; round it");
        }
    }

    private static long unitsPerSecond(String name) {
        return name.endsWith("millis") ? 1_000 : name.endsWith("micros") ? 1_000_000 : NANOS_PER_SECOND;
    }

    static String formatBytes(LogicalType type, byte[] bytes, int offset, int length) throws Mismatch {
        if (!(type instanceof LogicalTypes.Decimal decimal)) {
            ByteBuffer uuid = ByteBuffer.wrap(bytes, offset, length);
            return new UUID(uuid.getLong(), uuid.getLong()).toString();
        }
        checkDecimalSize(length);
        BigInteger unscaled = length == 0 ? BigInteger.ZERO : new BigInteger(bytes, offset, length);
        return new BigDecimal(unscaled, decimal.getScale()).toPlainString();
    }

    private static void checkDecimalSize(int bytes) throws Mismatch {
        if (bytes > ScaledDecimal.BYTES_MAX) {
            throw new Mismatch("the decimal has " + bytes + " bytes, and the limit is " + ScaledDecimal.BYTES_MAX);
        }
    }

    static byte[] parseBytes(Schema type, JsonNode value) throws Mismatch {
        if (type.getLogicalType() instanceof LogicalTypes.Decimal decimal) {
            byte[] bytes = unscaled(decimal, value).toByteArray();
            checkDecimalSize(bytes.length);
            byte[] padded = new byte[type.getType() == Schema.Type.FIXED ? type.getFixedSize() : bytes.length];
            Arrays.fill(padded, (byte) (bytes[0] >> 7));
            System.arraycopy(bytes, 0, padded, padded.length - bytes.length, bytes.length);
            return padded;
        } else if (value.asText().length() != 36
                || !value.asText().matches("\\p{XDigit}{8}(-\\p{XDigit}{4}){4}\\p{XDigit}{8}")) {
            throw new Mismatch("expected a UUID, but found " + JsonReader.describe(value));
        }
        UUID uuid = UUID.fromString(value.asText());
        return ByteBuffer.allocate(16)
                .putLong(uuid.getMostSignificantBits())
                .putLong(uuid.getLeastSignificantBits())
                .array();
    }

    private static BigInteger unscaled(LogicalTypes.Decimal type, JsonNode value) throws Mismatch {
        String text = value.asText();
        if (text.length() > DECIMAL_CHARS_MAX) {
            throw new Mismatch(
                    "the decimal has " + text.length() + " characters, and the limit is " + DECIMAL_CHARS_MAX);
        } else if (value.isNumber() || DECIMAL.matcher(text).matches()) {
            BigDecimal written = new BigDecimal(text);
            BigDecimal stored = written.setScale(type.getScale(), RoundingMode.DOWN);
            if (stored.compareTo(written) == 0 && stored.precision() <= type.getPrecision()) {
                return stored.unscaledValue();
            }
        }
        throw new Mismatch("expected a decimal with at most " + (type.getPrecision() - type.getScale())
                + " digits before the point and " + type.getScale() + " after it, but found "
                + JsonReader.describe(value));
    }
}
