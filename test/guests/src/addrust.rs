// A reactor that adds the two numbers in its arguments.
#[link(wasm_import_module = "windrow")]
extern "C" {
    fn call(operation: i32, argument: *const u8, length: i32) -> i64;
    fn read(buffer: *mut u8, size: i32) -> i32;
}

const OUTPUT: i32 = 1;

fn output(result: &str) -> i32 {
    unsafe { call(OUTPUT, result.as_ptr(), result.len() as i32) };
    0
}

#[no_mangle]
pub extern "C" fn windrow_describe() -> i32 {
    output(r#"{"abi": 1, "tasks": [{"name": "add"}]}"#)
}

/// The envelope of an attempt begins with the call, such as {"args":[1,2],
#[no_mangle]
pub extern "C" fn windrow_run() -> i32 {
    let mut envelope = vec![0; 4096];
    let length = unsafe { read(envelope.as_mut_ptr(), envelope.len() as i32) };
    let text = String::from_utf8_lossy(&envelope[..length as usize]);
    let list = text.split(['[', ']']).nth(1).unwrap_or("");
    let sum: i64 = list.split(',').filter_map(|number| number.trim().parse::<i64>().ok()).sum();
    output(&sum.to_string())
}
