package io.flotilla.server.security;

import com.google.common.base.Strings;
import com.google.common.collect.Sets;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.KeySourceException;
import com.nimbusds.jose.proc.BadJOSEException;
import com.nimbusds.jose.proc.DefaultJOSEObjectTypeVerifier;
import com.nimbusds.jose.proc.JWSVerificationKeySelector;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.JWTParser;
import com.nimbusds.jwt.SignedJWT;
import com.nimbusds.jwt.proc.DefaultJWTClaimsVerifier;
import com.nimbusds.jwt.proc.DefaultJWTProcessor;
import io.flotilla.broker.request.security.Authenticator;
import io.flotilla.broker.request.security.TokenVerifier;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.server.config.SecurityConfig;
import java.text.ParseException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Verifies signed JWTs against a JWKS. */
final class JwtVerifier implements TokenVerifier {
    private static final int USER_CHARS_MAX = 250;

    private final SecurityConfig.Jwks settings;
    private final DefaultJWTProcessor<SecurityContext> processor = new DefaultJWTProcessor<>();

    JwtVerifier(SecurityConfig.Jwks settings, JwksCache keys) {
        this.settings = settings;
        // Asymmetric algorithms only, so that a public key is never used as an HMAC secret.
        processor.setJWSKeySelector(
                new JWSVerificationKeySelector<>(Sets.union(JWSAlgorithm.Family.RSA, JWSAlgorithm.Family.EC), keys));
        // A type may omit "application/" (RFC 7515, 4.1.9), and a token may have none.
        processor.setJWSTypeVerifier(new DefaultJOSEObjectTypeVerifier<>(
                JOSEObjectType.JWT,
                new JOSEObjectType("application/jwt"),
                new JOSEObjectType("at+jwt"),
                new JOSEObjectType("application/at+jwt"),
                null));
        var claims = new DefaultJWTClaimsVerifier<SecurityContext>(
                new HashSet<>(settings.audiences()),
                new JWTClaimsSet.Builder().issuer(settings.issuer()).build(),
                new HashSet<>(List.of("exp")),
                null);
        claims.setMaxClockSkew(settings.clockSkewSeconds());
        processor.setJWTClaimsSetVerifier(claims);
    }

    @Override
    @SuppressWarnings("JavaUtilDate") // the type of the library's API
    public Claims verify(String token, String userClaim) {
        try {
            if (!(JWTParser.parse(token) instanceof SignedJWT signed)) {
                throw Authenticator.failed("the token is not signed");
            }
            JWTClaimsSet claims = processor.process(signed, null);
            String user = Strings.nullToEmpty(claims.getStringClaim(userClaim));
            if (user.isEmpty() || user.length() > USER_CHARS_MAX) {
                throw Authenticator.failed(
                        "the token's " + userClaim + " must have 1 to " + USER_CHARS_MAX + " characters");
            }
            return new Claims(
                    user,
                    claims.getExpirationTime().getTime() + TimeUnit.SECONDS.toMillis(settings.clockSkewSeconds()),
                    names(claims));
        } catch (ParseException e) {
            throw Authenticator.failed("the token is not a valid JWT");
        } catch (KeySourceException e) {
            throw FlotillaError.notApplied(
                            ErrorCode.NETWORK_EXCEPTION, "this node cannot load the key of the token; retry")
                    .exception();
        } catch (BadJOSEException | JOSEException e) {
            throw Authenticator.failed("the token was rejected: " + e.getMessage());
        }
    }

    private static Map<String, String> names(JWTClaimsSet claims) {
        Map<String, String> names = new HashMap<>();
        claims.getClaims().forEach((claim, value) -> {
            if (value instanceof String text && !text.isEmpty() && text.length() <= USER_CHARS_MAX) {
                names.put(claim, text);
            }
        });
        return names;
    }
}
