package dev.queencell.broker.storage.crypto;

import dev.queencell.broker.storage.Slice;
import dev.queencell.platform.Json;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

/**
 * Encrypts (seals) and decrypts (opens) payloads with AES-256-GCM, in the JSON envelope of Queen
 * MQ, whose API this broker implements: {@code {"encrypted":…,"iv":…,"authTag":…}}. Each field is
 * in base64. The initialisation vector has 16 bytes, of which the first 12 are used.
 *
 * <p>Encryption uses the first key and decryption tries all keys, so a key can be rotated while its
 * data is still stored. A payload that looks like an envelope but can't be decrypted is passed on
 * unchanged, as Queen MQ does. Without a key nothing is encrypted or decrypted.
 *
 * <p>A <em>general</em> key also encrypts key-value state, which belongs to no queue. A <em>queue
 * key</em> encrypts only for queues that enable encryption, and pushes that are buffered on disk.
 * General keys come first. Thread-safe.
 */
public final class PayloadCipher {
  /** Encrypts and decrypts nothing. */
  public static final PayloadCipher NONE = new PayloadCipher(List.of(), 0);

  private static final int KEY_CHARS = 64;
  private static final int IV_BYTES = 16;
  private static final int NONCE_BYTES = 12;
  private static final int TAG_BYTES = 16;
  private static final int TAG_BITS = 128;

  /** The base64 length of 16 bytes. */
  private static final int BASE64_CHARS = 24;

  private static final String CIPHER = "AES/GCM/NoPadding";

  private static final byte[] ENCRYPTED = ascii("{\"encrypted\":\"");
  private static final byte[] IV = ascii("\",\"iv\":\"");
  private static final byte[] AUTH_TAG = ascii("\",\"authTag\":\"");
  private static final byte[] END = ascii("\"}");

  /** What an envelope can begin with, after its brace and quote. */
  private static final List<byte[]> FIRST_NAMES =
      List.of(ascii("encrypted\""), ascii("iv\""), ascii("authTag\""));

  private final List<SecretKey> keys;
  private final int generalCount;
  private final SecureRandom random = new SecureRandom();

  private PayloadCipher(List<SecretKey> keys, int generalCount) {
    this.keys = keys;
    this.generalCount = generalCount;
  }

  /**
   * A cipher with these keys, the first of which encrypts. Each is 64 hexadecimal characters.
   *
   * @throws IllegalArgumentException saying what is wrong, without showing a key
   */
  public static PayloadCipher of(List<String> generalKeys, List<String> queueKeys) {
    var keys = new ArrayList<SecretKey>();
    for (var hex : Stream.concat(generalKeys.stream(), queueKeys.stream()).toList()) {
      if (hex.length() != KEY_CHARS || !hex.chars().allMatch(HexFormat::isHexDigit)) {
        throw new IllegalArgumentException(
            ("an encryption key must be exactly 64 hexadecimal characters; this one is invalid"
                    + " and has %d")
                .formatted(hex.length()));
      }
      keys.add(new SecretKeySpec(HexFormat.of().parseHex(hex), "AES"));
    }
    return keys.isEmpty() ? NONE : new PayloadCipher(List.copyOf(keys), generalKeys.size());
  }

  /** Whether there is a key to encrypt with. */
  public boolean loaded() {
    return !keys.isEmpty();
  }

  /** Whether there is a general key, so that data that belongs to no queue is encrypted too. */
  public boolean hasGeneralKey() {
    return generalCount > 0;
  }

  /** A cipher with the general keys alone. */
  public PayloadCipher generalKeys() {
    return new PayloadCipher(keys.subList(0, generalCount), generalCount);
  }

  /** A cipher with the queue keys alone. */
  public PayloadCipher queueKeys() {
    return new PayloadCipher(keys.subList(generalCount, keys.size()), 0);
  }

  /** Encrypts a payload into an envelope. */
  public byte[] seal(byte[] array, int offset, int length) {
    var iv = new byte[IV_BYTES];
    random.nextBytes(iv);
    var sealed = crypt(Cipher.ENCRYPT_MODE, keys.getFirst(), iv, array, offset, length);
    var base64 = Base64.getEncoder();
    int body = sealed.length - TAG_BYTES;
    var out = new ByteArrayOutputStream(body / 3 * 4 + 128);
    out.writeBytes(ENCRYPTED);
    out.writeBytes(base64.encode(Arrays.copyOf(sealed, body)));
    out.writeBytes(IV);
    out.writeBytes(base64.encode(iv));
    out.writeBytes(AUTH_TAG);
    out.writeBytes(base64.encode(Arrays.copyOfRange(sealed, body, sealed.length)));
    out.writeBytes(END);
    return out.toByteArray();
  }

  /**
   * Decrypts an envelope.
   *
   * @return null when this is not an envelope, or no loaded key decrypts it
   */
  public byte[] open(byte[] array, int offset, int length) {
    if (!loaded() || !mayBeEnvelope(array, offset, length)) {
      return null;
    }
    var parts = canonical(array, offset, length);
    if (parts == null) {
      parts = parsed(array, offset, length);
    }
    if (parts == null || parts.iv().length != IV_BYTES || parts.tag().length != TAG_BYTES) {
      return null;
    }
    var sealed = Arrays.copyOf(parts.body(), parts.body().length + TAG_BYTES);
    System.arraycopy(parts.tag(), 0, sealed, parts.body().length, TAG_BYTES);
    return openWithAnyKey(parts.iv(), sealed, 0, sealed.length);
  }

  /** Decrypts an envelope; anything else, also null, is returned unchanged. */
  public Slice opened(Slice stored) {
    var plain = stored == null ? null : open(stored.array(), stored.offset(), stored.length());
    return plain == null ? stored : Slice.of(plain);
  }

  /** Whether this is an envelope as {@link #seal} writes it, and no loaded key decrypts it. */
  public boolean lacksKeyOf(Slice stored) {
    return canonical(stored.array(), stored.offset(), stored.length()) != null && !opens(stored);
  }

  /** Whether this is an envelope that a loaded key decrypts. */
  public boolean opens(Slice stored) {
    return open(stored.array(), stored.offset(), stored.length()) != null;
  }

  private record Parts(byte[] body, byte[] iv, byte[] tag) {}

  /** Splits an envelope as {@link #seal} writes it, without a JSON parser; else null. */
  private static Parts canonical(byte[] array, int offset, int length) {
    int bodyAt = offset + ENCRYPTED.length;
    int tagAt = offset + length - END.length - BASE64_CHARS;
    int ivAt = tagAt - AUTH_TAG.length - BASE64_CHARS;
    int bodyEnd = ivAt - IV.length;
    if (bodyEnd < bodyAt
        || !stands(ENCRYPTED, array, offset)
        || !stands(IV, array, bodyEnd)
        || !stands(AUTH_TAG, array, ivAt + BASE64_CHARS)
        || !stands(END, array, tagAt + BASE64_CHARS)) {
      return null;
    }
    var base64 = Base64.getDecoder();
    try {
      return new Parts(
          base64.decode(Arrays.copyOfRange(array, bodyAt, bodyEnd)),
          base64.decode(Arrays.copyOfRange(array, ivAt, ivAt + BASE64_CHARS)),
          base64.decode(Arrays.copyOfRange(array, tagAt, tagAt + BASE64_CHARS)));
    } catch (IllegalArgumentException e) {
      return null;
    }
  }

  /** Parses an envelope with white space or its fields in another order; else null. */
  private static Parts parsed(byte[] array, int offset, int length) {
    try {
      var envelope = Json.mapper().readTree(array, offset, length);
      var parts =
          Stream.of("encrypted", "iv", "authTag")
              .map(envelope::path)
              .filter(JsonNode::isString)
              .map(text -> Base64.getDecoder().decode(text.stringValue()))
              .toList();
      boolean whole = envelope.size() == 3 && parts.size() == 3;
      return whole ? new Parts(parts.get(0), parts.get(1), parts.get(2)) : null;
    } catch (JacksonException | IllegalArgumentException e) {
      return null;
    }
  }

  private static boolean stands(byte[] text, byte[] array, int at) {
    return at + text.length <= array.length
        && Arrays.equals(array, at, at + text.length, text, 0, text.length);
  }

  /** Encrypts to nonce, ciphertext and tag without the envelope, for the broker's own files. */
  public byte[] sealRaw(byte[] array, int offset, int length) {
    var nonce = new byte[NONCE_BYTES];
    random.nextBytes(nonce);
    var sealed = crypt(Cipher.ENCRYPT_MODE, keys.getFirst(), nonce, array, offset, length);
    var raw = Arrays.copyOf(nonce, NONCE_BYTES + sealed.length);
    System.arraycopy(sealed, 0, raw, NONCE_BYTES, sealed.length);
    return raw;
  }

  /** For each key, bytes that {@link #openRaw} decrypts only where that key is loaded. */
  public List<byte[]> keyProofs() {
    return keys.stream()
        .map(key -> new PayloadCipher(List.of(key), 0).sealRaw(END, 0, END.length))
        .toList();
  }

  /** Decrypts the output of {@link #sealRaw}; null when no loaded key does. */
  public byte[] openRaw(byte[] raw) {
    if (raw.length < NONCE_BYTES + TAG_BYTES) {
      return null;
    }
    return openWithAnyKey(raw, raw, NONCE_BYTES, raw.length - NONCE_BYTES);
  }

  private byte[] openWithAnyKey(byte[] iv, byte[] sealed, int offset, int length) {
    for (var key : keys) {
      var plain = crypt(Cipher.DECRYPT_MODE, key, iv, sealed, offset, length);
      if (plain != null) {
        return plain;
      }
    }
    return null;
  }

  /** Null when the authentication tag does not match, which means a wrong key. */
  private static byte[] crypt(
      int mode, SecretKey key, byte[] iv, byte[] array, int offset, int length) {
    try {
      var cipher = Cipher.getInstance(CIPHER);
      cipher.init(mode, key, new GCMParameterSpec(TAG_BITS, iv, 0, NONCE_BYTES));
      return cipher.doFinal(array, offset, length);
    } catch (AEADBadTagException e) {
      return null;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Checks the first bytes, so that ordinary payloads are never parsed. */
  private static boolean mayBeEnvelope(byte[] array, int offset, int length) {
    int end = offset + length;
    int at = offset;
    if (at >= end || array[at++] != '{') {
      return false;
    }
    while (at < end
        && (array[at] == ' ' || array[at] == '\n' || array[at] == '\r' || array[at] == '\t')) {
      at++;
    }
    if (at >= end || array[at++] != '"') {
      return false;
    }
    for (var name : FIRST_NAMES) {
      if (at + name.length <= end && stands(name, array, at)) {
        return true;
      }
    }
    return false;
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.ISO_8859_1);
  }
}
