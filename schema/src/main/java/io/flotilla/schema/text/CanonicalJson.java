package io.flotilla.schema.text;

import com.fasterxml.jackson.databind.JsonNode;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Map;

/**
 * Writes equal JSON values as equal ASCII text. Schema ids are derived from it, so it must never change. Keys are
 * sorted by their UTF-16 units. A quote, a backslash and a unit outside printable ASCII are escaped by four hex digits.
 * A number is written by its value, since clients rewrite {@code 1.0} as {@code 1}: as an integer if it is one with at
 * most 18 trailing zeros, else as digits and an exponent, such as {@code 15e-1}.
 */
public final class CanonicalJson {
    private CanonicalJson() {}

    public static byte[] bytes(JsonNode value) {
        return text(value).getBytes(StandardCharsets.US_ASCII);
    }

    public static String text(JsonNode value) {
        StringBuilder out = new StringBuilder();
        write(value, out);
        return out.toString();
    }

    private static void write(JsonNode value, StringBuilder out) {
        if (value.isObject()) {
            out.append('{');
            int start = out.length();
            for (var property : value.properties().stream()
                    .sorted(Map.Entry.comparingByKey())
                    .toList()) {
                quote(property.getKey(), out.append(out.length() > start ? "," : ""));
                write(property.getValue(), out.append(':'));
            }
            out.append('}');
        } else if (value.isArray()) {
            out.append('[');
            for (int i = 0; i < value.size(); i++) {
                write(value.get(i), out.append(i > 0 ? "," : ""));
            }
            out.append(']');
        } else if (value.isTextual()) {
            quote(value.textValue(), out);
        } else if (value.isNumber()) {
            out.append(number(value.decimalValue()));
        } else {
            out.append(value.isNull() ? "null" : String.valueOf(value.booleanValue()));
        }
    }

    /** {@link BigDecimal#stripTrailingZeros} would take quadratic time. */
    private static String number(BigDecimal number) {
        if (number.signum() == 0) {
            return "0";
        }
        String digits = number.unscaledValue().toString();
        int end = digits.length();
        while (digits.charAt(end - 1) == '0') {
            end--;
        }
        int exponent = digits.length() - end - number.scale();
        return digits.substring(0, end) + (exponent >= 0 && exponent <= 18 ? "0".repeat(exponent) : "e" + exponent);
    }

    private static void quote(String text, StringBuilder out) {
        out.append('"');
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c < ' ' || c > '~' || c == '"' || c == '\\') {
                out.append("\\u").append(HexFormat.of().toHexDigits(c));
            } else {
                out.append(c);
            }
        }
        out.append('"');
    }
}
