package dev.queencell.proxy.features.sqs;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import dev.queencell.api.sqs.SqsError;
import dev.queencell.api.sqs.SqsException;
import javax.crypto.Mac;

/**
 * Verifies AWS signatures, and caches the latest signing key derived from each SQS secret, because
 * deriving takes four of a check's five HMACs. Only a valid signature changes the cache.
 * Thread-safe.
 */
final class SigningKeys {
  private static final int PAIRS_MAX = 4_096;

  private record SigningKey(String scope, Mac mac) {}

  private final Cache<String, SigningKey> bySecret =
      Caffeine.newBuilder().maximumSize(PAIRS_MAX).executor(Runnable::run).build();

  /**
   * Checks that a request was signed with a secret.
   *
   * @throws SqsException when it was not
   */
  void verify(Signature signature, String secret, byte[] body) {
    var kept = bySecret.getIfPresent(secret);
    boolean isKept = kept != null && kept.scope().equals(signature.scope());
    var key = isKept ? kept.mac() : signature.signingKey(secret);
    if (!signature.matches(key, body)) {
      throw SqsError.SIGNATURE_DOES_NOT_MATCH.because(
          "the signature does not match; check the secret access key, and that nothing in"
              + " transit changes Host or another signed part of the request");
    }
    if (!isKept) {
      bySecret.put(secret, new SigningKey(signature.scope(), key));
    }
  }
}
