-- The cause of a dead letter masks ids in hexadecimal, and keeps the status codes of HTTP. From the inside out:
--   1. a UUID, 24 hexadecimal digits or more, a number behind 0x, or a word of 8 such digits with a letter is <id>;
--   2. a status code gets the mark U+0001: 100 to 599 behind a word that announces one, and before no unit;
--   3. so does 400 to 599 before the first word of a reason phrase;
--   4. every number without the mark is <n>, and the marks go.
-- The text is cut before each costly step, since the writer's commit pays for the expressions.
ALTER TABLE dead_letters DROP COLUMN signature;
ALTER TABLE dead_letters ADD COLUMN signature text NOT NULL GENERATED ALWAYS AS (
  left(replace(regexp_replace(regexp_replace(regexp_replace(left(regexp_replace(
    left(error, 1000),
    '[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|[0-9a-f]{24,}'
      || '|(?<![0-9a-z])(?:0x[0-9a-f]+|(?=[0-9]{0,23}[a-f])[0-9a-f]{8,})(?![0-9a-z])',
    '<id>', 'gi'), 450),
    '(?<=(?:http(?:/[0-9.]{1,3})?|status|code|error|respon(?:se|ded)|returned|answered|replied|got)(?: with)?[ :="(]{1,3})'
      || '[1-5][0-9]{2}(?![0-9a-z]|[.,][0-9]| (?:ms|s|seconds|bytes|rows|items)\M)',
    E'\x01\\&', 'gi'),
    '(?<![0-9\x01])[45][0-9]{2}(?=[ :(]{1,2}(?:Bad|Unauthorized|Payment|Forbidden|Not|Method|Request|Conflict|Gone'
      || '|Precondition|Payload|Content|Unsupported|Unprocessable|Too|Internal|Service|Gateway|Client|Server)\M)',
    E'\x01\\&', 'g'),
    '(?<![0-9\x01])[0-9]+', '<n>', 'g'),
    E'\x01', ''), 300)
) STORED;
